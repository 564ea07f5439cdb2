package io.balsa.raft.testkit.world;

import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides which kinds of faults are enabled, given the seed's random values and the kinds that the run excludes. To add a
 * kind of fault, pass its random value to {@link #isEnabled} or {@link #probability} under a new name. Draw that value
 * even if the kind is disabled, so that the seed's other random values don't change.
 */
public final class FaultSwitches {
  private final Set<String> disabled;
  private final SortedSet<String> names = new TreeSet<>();
  private final SortedSet<String> enabled = new TreeSet<>();

  FaultSwitches(Set<String> disabled) {
    this.disabled = new HashSet<>(disabled);
  }

  /** Disables kinds that this run can't use. Call it before they are drawn. */
  public void disable(Collection<String> kinds) {
    disabled.addAll(kinds);
  }

  /** Returns whether the kind is enabled. {@code drawn} tells whether the seed selects the kind. */
  public boolean isEnabled(String name, boolean drawn) {
    names.add(name);
    if (drawn && !disabled.contains(name)) {
      enabled.add(name);
    }
    return enabled.contains(name);
  }

  /** Returns the random probability of this kind of fault, or 0 if the kind is disabled. */
  public double probability(String name, double drawn) {
    return isEnabled(name, drawn > 0) ? drawn : 0;
  }

  public SortedSet<String> names() {
    return Collections.unmodifiableSortedSet(names);
  }

  public SortedSet<String> enabled() {
    return Collections.unmodifiableSortedSet(enabled);
  }
}
