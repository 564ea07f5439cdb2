package io.balsa.raft.server.metadata;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Explains why a group that hosts declare doesn't exist. A deletion overrules the declarations until a host drops its own, as in a
 * return to an earlier release. A later declaration asks for the group anew.
 */
public record Declarations(Metadata metadata) {
  /** Returns the names that a data host declares, and that no live group has. */
  public List<String> absent() {
    Set<String> live = metadata.liveNames();
    return dataHosts()
        .flatMap(host -> host.getDeclaredGroupsList().stream())
        .filter(name -> !live.contains(name))
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns why no live group has this declared name. With {@link Cause#GROUP_MISSING}, the cluster may create it. */
  public Problem whyAbsent(String name) {
    return whyAbsent(name, lacking(name));
  }

  /** @param lacking the data hosts that don't declare the group */
  public Problem whyAbsent(String name, List<String> lacking) {
    Optional<GroupRecord> restore = Restores.pending(metadata, name);
    if (restore.isPresent()) {
      return Restores.progress(restore.get());
    }
    GroupRecord last = lastDeleted(name).orElse(null);
    Cause cause;
    if (last != null && !wasUndeclared(last)) {
      cause = Cause.GROUP_DELETED;
    } else if (!lacking.isEmpty()) {
      return Problem.of(Cause.GROUP_UNDECLARED).withGroup(name).withHosts(lacking);
    } else if (metadata.named(name).anyMatch(group -> group.getState() == State.DELETED)) {
      cause = Cause.GROUP_REDECLARED; // Only the administrator knows whether its data is wanted.
    } else {
      cause = Cause.GROUP_MISSING;
    }
    return Problem.of(cause).withGroup(name);
  }

  /** Returns why no live group has a name that is declared for an import. */
  public Problem whyUnimported(String name) {
    Cause cause = lastDeleted(name).isPresent() ? Cause.GROUP_DELETED : Cause.IMPORT_MISSING;
    return Restores.pending(metadata, name)
        .map(Restores::progress)
        .orElseGet(() -> Problem.of(cause).withGroup(name));
  }

  /** Returns whether this deleted group waits for the administrator's decision, because all hosts declare it again. */
  boolean isRedeclared(GroupRecord group) {
    return wasUndeclared(group)
        && lacking(group.getName()).isEmpty()
        && metadata.named(group.getName()).noneMatch(other -> other.getState() == State.LIVE)
        && lastDeleted(group.getName()).equals(Optional.of(group));
  }

  /** Returns the changed records of the deleted groups that a host no longer declares. */
  public List<GroupRecord> newlyUndeclared() {
    List<Set<String>> declared =
        dataHosts()
            .map(host -> host.getDeclaredGroupsList().stream().collect(Collectors.toSet()))
            .toList();
    return metadata.groups().values().stream()
        .filter(group ->
            group.getState() != State.LIVE && !Restores.isAttempt(group) && !wasUndeclared(group))
        .filter(group -> declared.stream().anyMatch(names -> !names.contains(group.getName())))
        .map(group -> group.toBuilder().setUndeclaredIn(group.getGeneration()).build())
        .toList();
  }

  private static boolean wasUndeclared(GroupRecord group) {
    return group.hasUndeclaredIn() && group.getUndeclaredIn() == group.getGeneration();
  }

  private Optional<GroupRecord> lastDeleted(String name) {
    return metadata.named(name).max(Comparator.comparing(GroupRecord::getDeletedMillis));
  }

  private List<String> lacking(String name) {
    return dataHosts()
        .filter(host -> !host.getDeclaredGroupsList().contains(name))
        .map(HostRecord::getName)
        .toList();
  }

  private Stream<HostRecord> dataHosts() {
    return metadata.hosts().values().stream()
        .filter(host ->
            host.getDirectory() != NO_DIRECTORY && !host.getLeaving() && !host.getWitness());
  }
}
