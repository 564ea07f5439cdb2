package io.balsa.kv.simulator;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The structure of the simulator, and its determinism as far as the classes show it. */
@Tag("slow")
final class ArchitectureTest {
  private static final String ROOT = "io.balsa.kv.simulator";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages(ROOT);

  @Test
  void packagesHaveNoCycles() {
    slices().matching("io.balsa.kv.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void packagesStaySmall() {
    Map<String, Long> types =
        CLASSES.stream()
            .filter(JavaClass::isTopLevelClass)
            .collect(groupingBy(JavaClass::getPackageName, counting()));
    assertThat(types.values()).isNotEmpty().allMatch(count -> count <= 25);
  }

  @Test
  void takesThreadsTimeAndRandomnessFromTheWorld() {
    Pattern forbidden =
        Pattern.compile(
            String.join(
                "|",
                "^io\\.netty\\.",
                "\\.(Thread|Executors|LockSupport|ThreadLocalRandom|SecureRandom|ThreadRuntime)\\.",
                "\\.(orTimeout|completeOnTimeout|parallel\\w*|availableProcessors)\\(",
                "Async\\((?!.*Executor)",
                "\\.System\\.(nanoTime|currentTimeMillis|identityHashCode)",
                "^java\\.time\\.\\w+\\.now\\(",
                "Random\\.<init>\\(\\)"));
    assertThat(
            CLASSES.stream()
                .flatMap(type -> type.getAccessesFromSelf().stream())
                .filter(access -> forbidden.matcher(access.getTarget().getFullName()).find())
                .map(JavaAccess::getDescription))
        .isEmpty();
  }
}
