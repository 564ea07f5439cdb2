package io.balsa.raft.testkit.zoo;

import io.balsa.raft.testkit.simulator.SeedRunner;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A compiled bug. If the {@link Agent} is available and the bug changes only the bodies of methods, it is swapped into
 * the running classes, so that all other code stays compiled. Otherwise, a class loader loads the project again. Not
 * thread-safe.
 */
public final class Patch {
  /**
   * Matches the source text that class initializers depend on, including the tables of switches on enums. A patch that changes
   * such text needs a class loader, because initializers don't run again.
   */
  private static final Pattern INITIALIZERS =
      Pattern.compile(
          "static final [^;{]*=[^;]*;|static \\{[^}]*|enum \\w+[^;]*|case [A-Z][A-Z_0-9,\\s]*");

  private final Map<String, byte[]> classes;
  private final boolean keepsInitializers;
  private final PatchedLoader loader;

  /** @throws IllegalStateException if an edit doesn't apply or doesn't compile */
  public Patch(PlantedBug bug) {
    this.classes = PatchCompiler.compile(bug);
    this.loader = new PatchedLoader(classes);
    this.keepsInitializers =
        bug.patchedSources().entrySet().stream()
            .allMatch(file ->
                initializers(file.getValue()).equals(initializers(Sources.read(file.getKey()))));
  }

  private static List<String> initializers(String source) {
    return INITIALIZERS.matcher(source).results().map(MatchResult::group).toList();
  }

  /**
   * Calls the action with a runner that has the bug. Meanwhile, all other code in this JVM may have the bug too.
   *
   * @param simulation an enum constant, because it must have a counterpart in another class loader
   */
  public <E extends Enum<E> & Supplier<SeedRunner>, T> T apply(
      E simulation, Function<SeedRunner, T> action) {
    try {
      if (!keepsInitializers || !redefine(classes)) {
        Object copy =
            loader.loadClass(simulation.getDeclaringClass().getName())
                .getEnumConstants()[simulation.ordinal()];
        return action.apply((SeedRunner) ((Supplier<?>) copy).get());
      }
      try {
        return action.apply(simulation.get());
      } finally {
        restore();
      }
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  private void restore() throws ClassNotFoundException {
    Map<String, byte[]> originals = new TreeMap<>();
    for (String name : classes.keySet()) {
      originals.put(name, PatchedLoader.original(name));
    }
    if (!redefine(originals)) {
      throw new AssertionError("can't restore " + classes.keySet());
    }
  }

  /** Replaces all of the classes, or returns false and replaces none. */
  private static boolean redefine(Map<String, byte[]> classes) {
    Optional<Instrumentation> agent = Agent.instrumentation();
    if (agent.isEmpty()) {
      return false;
    }
    try {
      List<ClassDefinition> definitions = new ArrayList<>();
      for (Map.Entry<String, byte[]> each : classes.entrySet()) {
        definitions.add(new ClassDefinition(Class.forName(each.getKey()), each.getValue()));
      }
      agent.get().redefineClasses(definitions.toArray(ClassDefinition[]::new));
      return true;
    } catch (ClassNotFoundException
        | UnmodifiableClassException
        | UnsupportedOperationException e) {
      return false; // The patch adds or removes a class, a method or a field.
    }
  }
}
