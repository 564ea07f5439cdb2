package io.balsa.raft;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysFalse;
import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import io.balsa.raft.model.RaftConfig;
import java.time.Clock;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The allowed dependencies between packages, and the calls that the protocol may not make. */
@Tag("slow")
final class PackageDependencyTest {
  private static final String ROOT = "io.balsa.raft";

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(ROOT);

  /** The packages that each package may use besides itself and the JDK. */
  private static final Map<String, List<String>> ALLOWED_DEPENDENCIES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry(
                  "lifecycle", List.of("identity", "file", "protocol", "spi", "message", "model")),
              Map.entry("identity", List.of("protocol", "model")),
              Map.entry("model", List.of("invariant")),
              Map.entry("message", List.of("model")),
              Map.entry("spi", List.of("fileset", "message", "model")),
              Map.entry("protocol", List.of("message", "model", "invariant")),
              Map.entry(
                  "driver",
                  List.of(
                      "identity",
                      "fileset",
                      "protocol",
                      "spi",
                      "message",
                      "model",
                      "failpoint",
                      "retry",
                      "invariant")),
              Map.entry("memory", List.of("runtime", "spi", "message", "model", "invariant")),
              Map.entry(
                  "file", List.of("fileset", "spi", "message", "model", "failpoint", "invariant")),
              Map.entry("fileset", List.of("model")),
              Map.entry("failpoint", List.of()),
              Map.entry("invariant", List.of()),
              Map.entry("retry", List.of()),
              Map.entry("cgroup", List.of()),
              Map.entry("expiry", List.of("spi", "model")),
              Map.entry("comparison", List.of("spi", "model")),
              Map.entry(
                  "session",
                  List.of("comparison", "expiry", "spi", "model", "retry", "invariant"))));

  /** The facade's result types, which the driver may use because it creates them. */
  private static final List<String> FACADE_VALUES = List.of("Outcome", "NodeStatus", "ReadMode");

  /** The packages built on the facade, which may use all of it. */
  private static final List<String> ABOVE_THE_FACADE = List.of("session", "expiry");

  @TestFactory
  Stream<DynamicTest> packagesHaveOnlyAllowedDependencies() {
    return ALLOWED_DEPENDENCIES.entrySet().stream()
        .map(arrow ->
            DynamicTest.dynamicTest(
                arrow.getKey(),
                () -> dependencyRule(arrow.getKey(), arrow.getValue()).check(CLASSES)));
  }

  private static ArchRule dependencyRule(String from, List<String> to) {
    String[] forbidden =
        Stream.of(
                "runtime",
                "session",
                "expiry",
                "lifecycle",
                "comparison",
                "driver",
                "identity",
                "memory",
                "file",
                "fileset",
                "protocol",
                "spi",
                "message",
                "model",
                "failpoint",
                "retry",
                "cgroup",
                "invariant")
            .filter(name -> !name.equals(from) && !to.contains(name))
            .map(name -> ROOT + "." + name + "..")
            .toArray(String[]::new);
    return noClasses()
        .that()
        .resideInAPackage(ROOT + "." + from + "..")
        .should()
        .dependOnClassesThat(
            resideInAnyPackage(forbidden)
                .or(resideInAnyPackage(ROOT).and(forbiddenFacadeTypes(from))))
        .allowEmptyShould(true);
  }

  private static DescribedPredicate<JavaClass> forbiddenFacadeTypes(String from) {
    return ABOVE_THE_FACADE.contains(from)
        ? alwaysFalse()
        : from.equals("driver") ? notAFacadeValue() : alwaysTrue();
  }

  @Test
  void facadeDoesNotDependOnPackagesBuiltOnIt() {
    noClasses()
        .that()
        .resideInAPackage(ROOT)
        .should()
        .dependOnClassesThat(
            resideInAnyPackage(
                ABOVE_THE_FACADE.stream().map(n -> ROOT + "." + n + "..").toArray(String[]::new)))
        .check(CLASSES);
  }

  private static DescribedPredicate<JavaClass> notAFacadeValue() {
    return DescribedPredicate.describe(
        "not a result type of the facade",
        javaClass ->
            FACADE_VALUES.stream()
                .noneMatch(value -> javaClass.getName().startsWith(ROOT + "." + value)));
  }

  @Test
  void packagesHaveNoCycles() {
    // The root package is left out: the facade and its driver depend on each other.
    slices().matching(ROOT + ".(*)..").should().beFreeOfCycles().check(CLASSES);
    slices().matching(ROOT + ".protocol.(*)..").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void protocolUsesNoThreadsClocksLocksOrRandomness() {
    noClasses()
        .that()
        .resideInAPackage(ROOT + ".protocol..")
        .should()
        .dependOnClassesThat(
            assignableTo(Thread.class)
                .or(assignableTo(Random.class))
                .or(assignableTo(ThreadLocalRandom.class))
                .or(assignableTo(CompletableFuture.class))
                .or(assignableTo(UUID.class))
                .or(assignableTo(Instant.class))
                .or(assignableTo(Clock.class))
                .or(
                    resideInAnyPackage(
                        "java.util.concurrent..", "java.io..", "java.nio..", "org.slf4j..")))
        .check(CLASSES);
  }

  @Test
  void protocolCallsNothingNondeterministic() {
    noClasses()
        .that()
        .resideInAPackage(ROOT + ".protocol..")
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "identityHashCode", Object.class)
        .orShould()
        .callMethod(Math.class, "random")
        .orShould()
        .callConstructor(HashMap.class)
        .orShould()
        .callConstructor(HashMap.class, int.class)
        .orShould()
        .callConstructor(HashMap.class, Map.class)
        .orShould()
        .callConstructor(HashSet.class)
        .orShould()
        .callConstructor(HashSet.class, int.class)
        .orShould()
        .callConstructor(HashSet.class, java.util.Collection.class)
        .orShould()
        .callMethodWhere(
            DescribedPredicate.describe(
                "Map.of, Set.of, copyOf: their iteration order differs between JVMs",
                call ->
                    (call.getTargetOwner().isEquivalentTo(Map.class)
                            || call.getTargetOwner().isEquivalentTo(Set.class))
                        && List.of("of", "ofEntries", "copyOf").contains(call.getName())))
        .check(CLASSES);
  }

  @Test
  void onlyRuntimeAndFilePackagesCreateThreads() {
    noClasses()
        .that()
        .resideOutsideOfPackages(ROOT + ".runtime..", ROOT + ".file..")
        .should()
        .callConstructorWhere(target(owner(assignableTo(Thread.class))))
        .orShould()
        .dependOnClassesThat(assignableTo(java.util.concurrent.ExecutorService.class))
        .orShould()
        .dependOnClassesThat(assignableTo(java.util.concurrent.Executors.class))
        .check(CLASSES);
  }

  @Test
  void driverTakesTimeRandomnessAndWaitsFromItsRuntime() {
    String methods =
        "nanoTime|currentTimeMillis|now|maxMemory|random|shuffle|sleep|wait|park.*"
            + "|orTimeout|completeOnTimeout|delayedExecutor";
    noClasses()
        .that()
        .resideInAnyPackage(ROOT, ROOT + ".driver..")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "the JDK's " + methods,
                access ->
                    access.getName().matches(methods)
                        && access.getTargetOwner().getName().startsWith("java.")
                        // Exempts overrides in subclasses of CompletableFuture, which only pass on
                        // the application's own call.
                        && !(access.getOrigin().getName().equals(access.getName())
                            && access.getOriginOwner().isAssignableTo(CompletableFuture.class))))
        .orShould()
        .dependOnClassesThat(assignableTo(Random.class).or(assignableTo(Clock.class)))
        .check(CLASSES);
  }

  @Test
  void modelAndMessagesAreImmutable() {
    classes()
        .that()
        .resideInAnyPackage(ROOT + ".model", ROOT + ".message")
        .and()
        .doNotBelongToAnyOf(RaftConfig.Builder.class)
        .should()
        .haveOnlyFinalFields()
        .check(CLASSES);
  }
}
