package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.model.Membership;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.metadata.Metadata;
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
  private final AdminCalls calls;
  private final long start;

  /**
   * The rehearsals (trial runs of the finalization on one replica) that had failed before this call. They are repeated, because
   * their causes may have been corrected. Null until the first step.
   */
  private @Nullable Set<Rehearsal> formerFailures;

  private record Upgrade(long group, String name, int version) {}

  public Finalization(ClusterClient client, AdminCalls calls) {
    this.client = client;
    this.calls = calls;
    this.start = client.runtime().nanoTime();
  }

  /**
   * Takes the next step of finalizing the upgrade. Returns {@code NO_OBSTACLE} when it is complete, and otherwise the reason to
   * call again.
   */
  public String advance(ClusterView view) {
    if (formerFailures == null) {
      formerFailures =
          rehearsals(view).filter(each -> !each.getFailure().isEmpty()).collect(Collectors.toSet());
    }
    List<String> obstacles = new ArrayList<>();
    rehearsals(view)
        .map(Rehearsal::getOverdue)
        .filter(text -> !text.isEmpty())
        .forEach(obstacles::add);
    obstacles.addAll(view.pending());
    List<Upgrade> upgrades = upgrades(view, obstacles);
    AdminRequest.FirstVersions raised = raisedFirstVersions(view, obstacles);
    List<Upgrade> unrehearsed =
        upgrades.stream().filter(upgrade -> !unrehearsed(view, upgrade).isEmpty()).toList();
    if (!obstacles.isEmpty()) {
      return String.join("; ", obstacles);
    } else if (!unrehearsed.isEmpty()) {
      String obstacle = rehearse(view, unrehearsed);
      return obstacle.isEmpty()
          ? unrehearsed.size() + " groups are rehearsing the finalization"
          : obstacle;
    } else if (raised.hasFactoryVersion() || raised.getDeclaredVersionsCount() > 0) {
      // Raises the version for new groups first, so that the next step sees every group that was
      // created with the old version.
      AdminRequest.Builder request = AdminRequest.newBuilder().setFinalizeNewGroups(raised);
      String obstacle =
          calls.sendToAny(view.current(), request.setVersion(view.metadata().version()));
      return obstacle.isEmpty()
          ? "new groups get the new version, but the existing ones lack it"
          : obstacle;
    }
    return forEach(upgrades, upgrade -> finalizeGroup(view, upgrade));
  }

  private static List<Upgrade> upgrades(ClusterView view, List<String> obstacles) {
    List<Upgrade> upgrades = new ArrayList<>();
    for (GroupRecord group : view.metadata().live()) {
      if (view.isLeftOut(group)) {
        continue;
      }
      Membership members = view.membership(group.getId());
      if (members.versions().initialMax().isPresent()) {
        obstacles.add("the group " + group.getName() + " has no version yet");
      } else if (members.versions().isUpgrading()) {
        int version = Collections.max(members.versions().members().values());
        upgrades.add(new Upgrade(group.getId(), group.getName(), version));
        if (!members.olderThan(version).isEmpty()) {
          obstacles.add(older(members.olderThan(version), group.getName()));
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
      ClusterView view, List<String> obstacles) {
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
              obstacles.add(host.getName() + " hasn't reported its version of " + name);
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
        obstacles.add(older(hosts.values().iterator().next(), name));
      } else if (hosts.firstKey() > metadata.declaredVersions().getOrDefault(name, UNRECORDED)) {
        raised.putDeclaredVersions(name, hosts.firstKey());
      }
    });
    return raised.build();
  }

  private static void add(Map<Integer, List<String>> hosts, int version, HostReport host) {
    hosts.computeIfAbsent(version, any -> new ArrayList<>()).add(host.getName());
  }

  private static String older(Object hosts, String code) {
    return "%s have an older version of %s. Upgrade them".formatted(hosts, code);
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

  private String rehearse(ClusterView view, List<Upgrade> upgrades) {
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
        : calls.sendToAny(view.current(), request.setVersion(metadata.version()));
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
      throw new IllegalStateException(
          "the group %s can't finalize version %d on %s: %s. Correct the cause, or go back"
              .formatted(upgrade.name(), upgrade.version(), copy.host(), rehearsal.getFailure()));
    }
    return Optional.of(remaining.get(0).host());
  }

  private String finalizeGroup(ClusterView view, Upgrade upgrade) {
    var request =
        AdminRequest.Finalize.newBuilder().setGroup(upgrade.group()).setVersion(upgrade.version());
    return calls.sendToAny(
        view.readyEndpoints(upgrade.group()),
        AdminRequest.newBuilder().setFinalizeUpgrade(request));
  }

  /**
   * Runs the step for each group. Stops when a step returns a reason to retry, or the client's timeout has passed, and returns
   * that reason; otherwise {@code NO_OBSTACLE}.
   */
  private String forEach(List<Upgrade> upgrades, Function<Upgrade, String> step) {
    String obstacle = NO_OBSTACLE;
    for (int i = 0; i < upgrades.size() && obstacle.isEmpty(); i++) {
      obstacle =
          client.runtime().nanoTime() - start >= client.timeout().toNanos()
              ? upgrades.size() - i + " groups remain"
              : step.apply(upgrades.get(i));
    }
    return obstacle;
  }
}
