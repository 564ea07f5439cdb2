package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;
import static io.balsa.raft.server.rpc.Obstacles.inProgress;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport.Rehearsal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code RaftAdmin.finalizeUpgrade}. Once a group is finalized, its hosts can't return to the former release. So
 * every replica first rehearses the finalization, which may fail on just one host for lack of memory. Not thread-safe.
 */
public final class Finalization {
  /** Stands for a version that the metadata lacks. Every real version is higher. */
  private static final int UNRECORDED = -1;

  private final ClusterClient client;
  private final AdminCall call;
  private final long start;

  /**
   * The rehearsals (trial runs of the finalization on one replica) that had failed before this call. They are repeated, because
   * their causes may have been corrected. Null until the first step.
   */
  private @Nullable Set<Rehearsal> formerFailures;

  private record Upgrade(long group, String name, int version) {}

  public Finalization(ClusterClient client, AdminCall call) {
    this.client = client;
    this.call = call;
    this.start = client.runtime().nanoTime();
  }

  /**
   * Takes the next step of finalizing the upgrade. Returns {@code NO_OBSTACLE} when it is complete, and otherwise the reason to
   * call again.
   */
  public List<Problem> advance(ClusterView view) {
    if (formerFailures == null) {
      formerFailures =
          rehearsals(view).filter(each -> !each.getFailure().isEmpty()).collect(Collectors.toSet());
    }
    List<Problem> obstacles = new ArrayList<>();
    rehearsals(view)
        .map(Rehearsal::getOverdue)
        .filter(text -> !text.isEmpty())
        .forEach(text -> obstacles.add(Problem.of(Cause.REHEARSAL_OVERDUE).withDetail(text)));
    obstacles.addAll(new Diagnosis(view).obstacles());
    List<Upgrade> upgrades = upgrades(view, obstacles);
    AdminRequest.FirstVersions raised = raisedFirstVersions(view, obstacles);
    List<Upgrade> unrehearsed =
        upgrades.stream().filter(upgrade -> !unrehearsed(view, upgrade).isEmpty()).toList();
    if (!obstacles.isEmpty()) {
      return obstacles;
    } else if (!unrehearsed.isEmpty()) {
      List<Problem> obstacle = rehearse(view, unrehearsed);
      return obstacle.isEmpty()
          ? List.of(inProgress(unrehearsed.size() + " groups are rehearsing the finalization"))
          : obstacle;
    } else if (raised.hasFactoryVersion() || raised.getDeclaredVersionsCount() > 0) {
      // Raises the version for new groups first, so that the next step sees every group that was
      // created with the old version.
      AdminRequest.Builder request = AdminRequest.newBuilder().setFinalizeNewGroups(raised);
      List<Problem> obstacle =
          call.sendToAny(view, view.current(), request.setVersion(view.metadata().version()));
      return obstacle.isEmpty()
          ? List.of(inProgress("new groups get the new version, but the existing ones lack it"))
          : obstacle;
    }
    return forEach(upgrades, upgrade -> finalizeGroup(view, upgrade));
  }

  private static List<Upgrade> upgrades(ClusterView view, List<Problem> obstacles) {
    List<Upgrade> upgrades = new ArrayList<>();
    for (GroupRecord group : view.metadata().live()) {
      if (view.isLeftOut(group)) {
        continue;
      }
      Membership members = view.membership(group.getId());
      if (members.versions().initialMax().isPresent()) {
        obstacles.add(
            inProgress("the group " + group.getName() + " has no version yet")
                .withGroup(group.getName()));
      } else if (members.versions().isUpgrading()) {
        int version = Collections.max(members.versions().members().values());
        upgrades.add(new Upgrade(group.getId(), group.getName(), version));
        if (!members.olderThan(version).isEmpty()) {
          obstacles.add(
              older(
                      members.olderThan(version).stream().map(NodeId::value).toList(),
                      group.getName())
                  .withGroup(group.getName()));
        }
      }
    }
    return upgrades;
  }

  /**
   * Returns the initial versions for new groups that must be raised, because the hosts' state machines are newer than the
   * metadata records.
   */
  private static AdminRequest.FirstVersions raisedFirstVersions(
      ClusterView view, List<Problem> obstacles) {
    Metadata metadata = view.metadata();
    Set<String> live = metadata.liveNames();
    SortedMap<Integer, List<String>> factories = new TreeMap<>();
    Map<String, SortedMap<Integer, List<String>>> declared = new TreeMap<>();
    for (HostReport host : view.reports().values()) {
      if (metadata.host(host.getName()).getLeaving()) {
        continue;
      } else if (host.hasFactoryVersion()) {
        add(factories, host.getFactoryVersion(), host);
      }
      host.getMachinesMap()
          .forEach((name, machine) -> {
            if (machine.hasVersion()) {
              add(
                  declared.computeIfAbsent(name, any -> new TreeMap<>()),
                  machine.getVersion(),
                  host);
            } else if (machine.getFailure().isEmpty() && !live.contains(name)) {
              obstacles.add(
                  inProgress(host.getName() + " hasn't reported its version of " + name)
                      .withHost(host.getName())
                      .withGroup(name));
            }
          });
    }
    AdminRequest.FirstVersions.Builder raised = AdminRequest.FirstVersions.newBuilder();
    if (factories.size() > 1) {
      obstacles.add(older(factories.values().iterator().next(), "the factory"));
    } else if (!factories.isEmpty()
        && factories.firstKey() > metadata.factoryVersion().orElse(UNRECORDED)) {
      raised.setFactoryVersion(factories.firstKey());
    }
    declared.forEach((name, hosts) -> {
      if (hosts.size() > 1 && !live.contains(name)) {
        obstacles.add(older(hosts.values().iterator().next(), name).withGroup(name));
      } else if (hosts.firstKey() > metadata.declaredVersions().getOrDefault(name, UNRECORDED)) {
        raised.putDeclaredVersions(name, hosts.firstKey());
      }
    });
    return raised.build();
  }

  private static void add(Map<Integer, List<String>> hosts, int version, HostReport host) {
    hosts.computeIfAbsent(version, any -> new ArrayList<>()).add(host.getName());
  }

  private static Problem older(List<String> hosts, String code) {
    return Problem.of(Cause.HOSTS_NOT_UPGRADED).withHosts(hosts).withDetail(code);
  }

  private static Stream<Rehearsal> rehearsals(ClusterView view) {
    return view.reports().values().stream()
        .flatMap(host -> host.getReplicasList().stream())
        .map(ReplicaReport::getRehearsal);
  }

  private static List<ClusterView.Copy> unrehearsed(ClusterView view, Upgrade upgrade) {
    return view.ready(upgrade.group()).stream()
        .filter(copy -> !copy.report().getWitness() && !copy.report().getRehearsal().getPassed())
        .toList();
  }

  private List<Problem> rehearse(ClusterView view, List<Upgrade> upgrades) {
    Metadata metadata = view.metadata();
    AdminRequest.Rehearse.Builder turns = AdminRequest.Rehearse.newBuilder();
    for (Upgrade upgrade : upgrades) {
      String asked =
          Objects.requireNonNull(metadata.groups().get(upgrade.group())).getRehearsal().getHost();
      nextToRehearse(view, upgrade)
          .filter(host -> !host.equals(asked))
          .ifPresent(host -> turns.putHostsByGroup(upgrade.group(), host));
    }
    AdminRequest.Builder request = AdminRequest.newBuilder().setRehearseFinalization(turns);
    return turns.getHostsByGroupCount() == 0
        ? NO_OBSTACLE
        : call.sendToAny(view, view.current(), request.setVersion(metadata.version()));
  }

  /**
   * Returns the host that should rehearse the group's finalization next; empty while a rehearsal runs. The replicas take turns,
   * so that code that hangs blocks only one of them.
   */
  private Optional<String> nextToRehearse(ClusterView view, Upgrade upgrade) {
    List<ClusterView.Copy> remaining = unrehearsed(view, upgrade);
    for (ClusterView.Copy copy : remaining) {
      Rehearsal rehearsal = copy.report().getRehearsal();
      if (!copy.report().hasRehearsal()
          || Objects.requireNonNull(formerFailures).contains(rehearsal)) {
        continue;
      } else if (rehearsal.getFailure().isEmpty()) {
        return Optional.empty();
      }
      throw new RefusedException(
          Problem.of(Cause.REHEARSAL_FAILED)
              .withGroup(upgrade.name())
              .withHost(copy.host())
              .withDetail(
                  "version %d on %s: %s"
                      .formatted(upgrade.version(), copy.host(), rehearsal.getFailure())));
    }
    return Optional.of(remaining.get(0).host());
  }

  private List<Problem> finalizeGroup(ClusterView view, Upgrade upgrade) {
    var request =
        AdminRequest.Finalize.newBuilder().setGroup(upgrade.group()).setVersion(upgrade.version());
    return call.sendToAny(
        view,
        view.readyEndpoints(upgrade.group()),
        AdminRequest.newBuilder().setFinalizeUpgrade(request));
  }

  /**
   * Runs the step for each group. Stops when a step returns a reason to retry, or the client's timeout has passed, and returns
   * that reason; otherwise {@code NO_OBSTACLE}.
   */
  private List<Problem> forEach(List<Upgrade> upgrades, Function<Upgrade, List<Problem>> step) {
    List<Problem> obstacle = NO_OBSTACLE;
    for (int i = 0; i < upgrades.size() && obstacle.isEmpty(); i++) {
      obstacle =
          client.runtime().nanoTime() - start >= client.timeout().toNanos()
              ? List.of(inProgress(upgrades.size() - i + " groups remain"))
              : step.apply(upgrades.get(i));
    }
    return obstacle;
  }
}
