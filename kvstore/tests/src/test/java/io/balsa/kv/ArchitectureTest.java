package io.balsa.kv;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.raft.model.Internal;
import io.grpc.Channel;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The package structure of the store: one package per feature, and dependencies only on lower layers. */
@Tag("slow")
final class ArchitectureTest {
  private static final String ROOT = "io.balsa.kv";
  private static final int TYPES_PER_PACKAGE_MAX = 25;

  /** Top-level packages, lowest first. A package may depend only on packages before it. */
  private static final List<String> LAYERS =
      List.of(
          "proto",
          "api",
          "client",
          "model",
          "state",
          "rpc",
          "load",
          "call",
          "request",
          "quota",
          "members",
          "keys",
          "watch",
          "auth",
          "snapshot",
          "etcd",
          "maintenance",
          "lease",
          "lock",
          "backup",
          "health",
          "admin",
          "engine",
          "metrics",
          "http",
          "server",
          "embedded",
          "daemon",
          "ctl",
          "testkit");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .withImportOption(location -> !location.contains("/io/balsa/kv/simulator/"))
          .importPackages(ROOT);

  @TestFactory
  Stream<DynamicTest> dependenciesPointDown() {
    return IntStream.range(0, LAYERS.size() - 1)
        .mapToObj(layer ->
            DynamicTest.dynamicTest(
                LAYERS.get(layer),
                () ->
                    noClasses()
                        .that()
                        .resideInAPackage(within(LAYERS.get(layer)))
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage(
                            LAYERS.subList(layer + 1, LAYERS.size()).stream()
                                .map(ArchitectureTest::within)
                                .toArray(String[]::new))
                        .check(CLASSES)));
  }

  @Test
  void everyTopLevelPackageHasALayer() {
    Set<String> packages = new TreeSet<>();
    for (JavaClass type : CLASSES) {
      packages.add(type.getPackageName().substring(ROOT.length() + 1).split("\\.")[0]);
    }
    assertThat(packages).containsExactlyInAnyOrderElementsOf(LAYERS);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching(ROOT + ".(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void packagesStaySmall() {
    Map<String, Long> types =
        CLASSES.stream()
            .filter(JavaClass::isTopLevelClass)
            .filter(type -> !type.getSimpleName().equals("package-info"))
            .filter(type -> !type.getPackageName().startsWith(ROOT + ".proto"))
            .collect(groupingBy(JavaClass::getPackageName, counting()));
    assertThat(types).isNotEmpty();
    assertThat(types.values()).allMatch(count -> count <= TYPES_PER_PACKAGE_MAX);
  }

  /** The engine must run in the simulator. */
  @Test
  void engineDoesNotDependOnNetwork() {
    noClasses()
        .that()
        .resideInAnyPackage(layers("model", "engine"))
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.netty..", "io.grpc..")
        .check(CLASSES);
  }

  /** {@link Channel} is the type in which a member offers itself to clients in its process. */
  @Test
  void serverUsesGrpcInOnePackage() {
    noClasses()
        .that()
        .resideInAnyPackage(layers("metrics", "server"))
        .and()
        .resideOutsideOfPackage(within("server.grpc"))
        .should()
        .dependOnClassesThat(resideInAnyPackage("io.grpc..").and(not(type(Channel.class))))
        .check(CLASSES);
  }

  @Test
  void engineDoesNotDependOnTheTransport() {
    noClasses()
        .that()
        .resideInAnyPackage(layers("model", "engine"))
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.balsa.raft.transport..", "io.balsa.raft.runtime..")
        .check(CLASSES);
  }

  /** Searches the engine's calls, constructors and method references for the JDK's threads, clocks and random numbers. */
  @Test
  void engineTakesThreadsTimeAndRandomnessFromItsRuntime() {
    Pattern forbidden =
        Pattern.compile(
            String.join(
                "|",
                "\\.Thread\\.(<init>|sleep)",
                "\\.(Executors|\\w*ThreadPoolExecutor|ForkJoinPool|LockSupport|util\\.Timer)\\.",
                "\\.(delayedExecutor|orTimeout|completeOnTimeout|parallel\\w*|sleep)\\(",
                "Async\\((?!.*Executor)", // Without an executor, these methods use the common pool.
                "\\.System\\.(nanoTime|currentTimeMillis)",
                "^java\\.time\\.\\w+\\.(now|system\\w*)\\(",
                "(Random|\\.Date)\\.<init>\\(\\)",
                "\\.(ThreadLocalRandom\\.|SecureRandom\\.|Math\\.random|UUID\\.randomUUID)",
                "\\.Runtime\\.(maxMemory|availableProcessors)"));
    assertThat(
            CLASSES.stream()
                .filter(resideInAnyPackage(layers("model", "engine")))
                .flatMap(type -> type.getAccessesFromSelf().stream())
                .filter(access -> forbidden.matcher(access.getTarget().getFullName()).find())
                .map(JavaAccess::getDescription))
        .isEmpty();
  }

  private static String[] layers(String lowest, String highest) {
    return LAYERS.subList(LAYERS.indexOf(lowest), LAYERS.indexOf(highest) + 1).stream()
        .map(ArchitectureTest::within)
        .toArray(String[]::new);
  }

  /** The store may use only the library's API, and the types that the library marks as shared between modules. */
  @Test
  void onlyExportedTypesOfTheLibraryAreUsed() throws IOException {
    List<String> api = new ArrayList<>();
    for (String module :
        List.of(
            "raft-core/core",
            "raft-core/archive",
            "raft-core/s3",
            "raft-transport-netty",
            "storage-rocksdb")) {
      for (String line : Files.readAllLines(Path.of("../..", module, "api.txt"))) {
        api.add(line.split(":")[0]);
      }
    }
    assertThat(
            CLASSES.stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                .map(type -> type.getName().replaceFirst("[$].*", ""))
                .filter(name -> name.startsWith("io.balsa.raft."))
                .distinct()
                .filter(name -> !isShared(name)))
        .isNotEmpty()
        .isSubsetOf(api);
  }

  private static boolean isShared(String name) {
    try {
      Class<?> type = Class.forName(name, false, ArchitectureTest.class.getClassLoader());
      String descriptor =
          Files.readString(Path.of("../../raft-core/core/src/main/java/module-info.java"));
      Pattern export = Pattern.compile("exports " + type.getPackageName() + " to[^;]*io.balsa.kv");
      return export.matcher(descriptor).find()
          || type.isAnnotationPresent(Internal.class)
          || type.getPackage().isAnnotationPresent(Internal.class);
    } catch (ClassNotFoundException | IOException e) {
      throw new AssertionError(e);
    }
  }

  /** {@link URI#getHost} returns null for host names with an underscore, so {@link HostAndPort} parses all URLs. */
  @Test
  void hostsOfUrlsAreParsedInOnePlace() {
    for (String method : List.of("getHost", "getPort")) {
      noClasses().should().callMethod(URI.class, method).check(CLASSES);
    }
  }

  @Test
  void onlyOneClassReadsTheSizeOfTheHeap() {
    noClasses()
        .that(not(type(JvmHeap.class)))
        .should()
        .callMethod(Runtime.class, "maxMemory")
        .check(CLASSES);
  }

  private static String within(String layer) {
    return ROOT + "." + layer + "..";
  }
}
