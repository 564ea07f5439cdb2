package io.balsa.raft.server.metadata;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupTag;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.spi.RaftRuntime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Creates the records of new groups. A name never has two groups that can serve. */
public final class NewGroups {
  private final Metadata metadata;
  private final long epoch;
  private final Placement placement;

  /** @param epoch the current epoch of the metadata group */
  public NewGroups(Metadata metadata, long epoch, Placement placement) {
    this.metadata = metadata;
    this.epoch = epoch;
    this.placement = placement;
  }

  /** Returns why a new group can't take this name now. */
  public Optional<Problem> obstacle(String name) {
    return obstacle(GroupRecord.newBuilder().setName(name).build());
  }

  public long epoch() {
    return epoch;
  }

  /** Returns why this group can't take its name now. A pending restore reserves the name. */
  public Optional<Problem> obstacle(GroupRecord group) {
    return Restores.pending(metadata, group.getName())
        .filter(attempt -> attempt.getId() != group.getId())
        .map(Restores::progress)
        .or(() -> whyUnstopped(group));
  }

  /** Returns why another group with this group's name may still run. */
  public Optional<Problem> whyUnstopped(GroupRecord group) {
    return whyUnstopped(group, metadata.named(group.getName()).toList());
  }

  /** Returns why another group couldn't take this live group's name even after it had stopped. */
  public Optional<Problem> whyIrreplaceable(GroupRecord live) {
    return whyUnstopped(
        live, metadata.named(live.getName()).filter(other -> !other.equals(live)).toList());
  }

  private Optional<Problem> whyUnstopped(GroupRecord group, List<GroupRecord> formers) {
    String name = group.getName();
    SortedSet<String> holders = new TreeSet<>();
    SortedSet<String> unconfirmed = new TreeSet<>();
    for (GroupRecord former : formers) {
      holders.addAll(former.getHoldersList());
      if (former.getId() != group.getId()) {
        unconfirmed.addAll(former.getUnconfirmedList());
      }
    }
    if (!holders.isEmpty()) {
      return Optional.of(Problem.of(Cause.NAME_HELD).withHosts(holders).withGroup(name));
    } else if (!unconfirmed.isEmpty()) {
      return Optional.of(
          Problem.of(Cause.NAME_NOT_RELEASED).withHosts(unconfirmed).withGroup(name));
    }
    // After a recovery of the metadata, waits until all hosts have reported their groups. The
    // recovery may have lost a group of this name that a host still runs.
    return metadata.hosts().values().stream()
        .filter(host -> host.getDirectory() != NO_DIRECTORY && host.getEpoch() < epoch)
        .findAny()
        .map(host -> Problem.of(Cause.GROUPS_UNREPORTED).withHost(host.getName()));
  }

  /**
   * Returns the record of a new group, or empty while too few hosts have registered.
   *
   * @param draft has the id, the name, and the source of the data, if there is one
   * @param version see {@link Metadata#firstVersion}
   */
  public Optional<GroupRecord> create(GroupRecord draft, int version) {
    // Versions.of(0) would let the members choose their own version, so version 0 needs an explicit
    // limit.
    Versions versions = version == 0 ? Versions.ofNewGroup(0) : Versions.of(version);
    List<String> importer =
        draft.getImporter().isEmpty() ? List.of() : List.of(draft.getImporter());
    String timeline = firstTimeline(draft.getId());
    GroupTag tag = GroupTag.newBuilder().setTimeline(timeline).setHistory(timeline).build();
    return placement
        .forNewGroup(importer)
        .map(places -> {
          // One host restores or imports the group, so that the hosts needn't agree on the
          // data.
          List<String> source = draft.hasRestoreMillis() ? places.subList(0, 1) : importer;
          Membership first =
              firstMembership(source.isEmpty() ? places : source, tag).withVersions(versions);
          GroupRecord group =
              Placement.withPlaces(
                  draft.toBuilder()
                      .setTimeline(timeline)
                      .setFirstMembership(Protobuf.wrap(first.encode()))
                      .build(),
                  places);
          return Restores.isAttempt(draft)
              ? group.toBuilder().setState(GroupRecord.State.DELETED).clearHolders().build()
              : group;
        });
  }

  public static String firstTimeline(long group) {
    return "g" + group;
  }

  private Membership firstMembership(List<String> voters, GroupTag tag) {
    Map<NodeId, Long> directories = new TreeMap<>();
    Map<NodeId, String> endpoints = new TreeMap<>();
    List<NodeId> witnesses = new ArrayList<>();
    for (String voter : voters) {
      HostRecord host = metadata.host(voter);
      directories.put(NodeId.of(voter), host.getDirectory());
      endpoints.put(NodeId.of(voter), host.getEndpoint());
      if (host.getWitness()) {
        witnesses.add(NodeId.of(voter));
      }
    }
    return Membership.ofVoters(directories.keySet())
        .withDirectories(directories)
        .withEndpoints(endpoints)
        .withWitnesses(witnesses)
        .withData(GroupTags.data(tag));
  }

  /** Returns a random id for a group, which is short enough for logs. */
  public static long newId(RaftRuntime runtime) {
    return runtime.secureRandom().nextLong(1, 1_000_000_000_000L);
  }
}
