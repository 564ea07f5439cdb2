package io.balsa.raft.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The dependencies between the packages of the server. */
@Tag("slow")
final class ServerPackagesTest {
  private static final String ROOT = "io.balsa.raft.server";

  /** What each package may use besides {@code wire} and {@code problem}: only packages above it. The API in the root uses all, and none uses it. */
  private static final Map<String, List<String>> ALLOWED =
      Map.ofEntries(
          Map.entry("rpc", List.of()),
          Map.entry("events", List.of("rpc")),
          Map.entry("settings", List.of("rpc")),
          Map.entry("metadata", List.of("rpc")),
          Map.entry("client", List.of("events", "rpc")),
          Map.entry("locks", List.of("client", "events", "rpc")),
          Map.entry("admin", List.of("client", "metadata", "rpc")),
          Map.entry("controller", List.of("metadata", "settings")),
          Map.entry("divergence", List.of("settings")),
          Map.entry("stored", List.of("divergence", "metadata")),
          Map.entry("former", List.of("stored", "metadata")),
          Map.entry(
              "host",
              List.of(
                  "former",
                  "stored",
                  "divergence",
                  "controller",
                  "locks",
                  "metadata",
                  "settings",
                  "events",
                  "rpc")));

  @Test
  void packagesDependOneWay() {
    var classes =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("/server/wire/"))
            .importPackages(ROOT);

    assertThat(classes.stream().flatMap(type -> type.getDirectDependenciesFromSelf().stream()))
        .isNotEmpty()
        .filteredOn(ServerPackagesTest::isForbidden)
        .isEmpty();
  }

  private static boolean isForbidden(Dependency dependency) {
    String from = packageOf(dependency.getOriginClass());
    String to = packageOf(dependency.getTargetClass());
    return dependency.getTargetClass().getPackageName().startsWith(ROOT)
        && !from.equals(ROOT)
        && !List.of(from, "wire", "problem").contains(to)
        && !ALLOWED.getOrDefault(from, List.of()).contains(to);
  }

  private static String packageOf(JavaClass type) {
    return type.getPackageName().replace(ROOT + ".", "");
  }
}
