package io.balsa.raft.server;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.server.admin.ClusterView;
import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The hosts and groups of a cluster. {@link #toString} formats them as tables.
 *
 * @param cluster the {@linkplain HostIdentity#cluster id of the cluster}; 0 if no host of a cluster has answered
 * @param replicas the wanted number of voters in each group
 * @param pending what keeps the cluster from being ready, in sentences for operators
 */
public record ClusterStatus(
    long cluster, int replicas, List<Host> hosts, List<Group> groups, List<String> pending) {
  /** A host as the metadata records it, and whether it has answered. */
  public record Host(
      String name, String endpoint, boolean answers, boolean isWitness, boolean isLeaving) {}

  /**
   * A group, which may be deleted while its data is still kept.
   *
   * @param places the hosts of its wanted voters, beginning with the preferred leader
   * @param ready the hosts whose replicas have caught up. All hosts have one of the metadata
   * @param deletedAt the time of the deletion, which {@link RaftAdmin#undeleteGroup(String, Instant)} accepts
   * @param versions the version of the group, and those of its replicas; see {@link RaftAdmin#finalizeUpgrade}
   */
  public record Group(
      String name,
      List<String> places,
      List<String> ready,
      Optional<String> leader,
      Optional<Instant> deletedAt,
      Versions versions) {
    public boolean isDeleted() {
      return deletedAt.isPresent();
    }
  }

  static ClusterStatus of(ClusterView view) {
    Metadata metadata = view.metadata();
    return new ClusterStatus(
        view.cluster(),
        metadata.replicas(),
        metadata.hosts().values().stream().map(host -> hostOf(view, host)).toList(),
        metadata.unpurged().stream().map(group -> groupOf(view, group)).toList(),
        view.pending());
  }

  private static Host hostOf(ClusterView view, HostRecord host) {
    boolean answers = view.reports().containsKey(host.getName());
    return new Host(
        host.getName(), host.getEndpoint(), answers, host.getWitness(), host.getLeaving());
  }

  private static Group groupOf(ClusterView view, GroupRecord group) {
    return new Group(
        group.getName(),
        group.getPlacesList(),
        view.ready(group.getId()).stream().map(Copy::host).toList(),
        view.leader(group.getId()).map(Copy::host),
        group.getState() == GroupRecord.State.DELETED
            ? Optional.of(Instant.ofEpochMilli(group.getDeletedMillis()))
            : Optional.empty(),
        view.membership(group.getId()).versions());
  }

  /** Returns whether all hosts have joined, and all groups have caught up at their places. */
  public boolean isReady() {
    return pending.isEmpty();
  }

  @Override
  public String toString() {
    List<List<String>> hostRows = new ArrayList<>(List.of(List.of("HOST", "ENDPOINT", "STATE")));
    for (Host host : hosts) {
      String state =
          (host.answers ? "up" : "silent")
              + (host.isWitness ? ", witness" : "")
              + (host.isLeaving ? ", leaving" : "");
      hostRows.add(List.of(host.name, host.endpoint, state));
    }
    List<List<String>> groupRows =
        new ArrayList<>(List.of(List.of("GROUP", "LEADER", "PLACES", "READY", "VERSION")));
    for (Group group : groups) {
      groupRows.add(
          List.of(
              group.name,
              group.deletedAt.map(time -> "(deleted " + time + ")").or(group::leader).orElse("-"),
              String.join(",", group.places),
              String.join(",", group.ready),
              group.versions.finalized()
                  + (group.versions.isUpgrading()
                      ? ", upgrading: " + group.versions.members()
                      : "")));
    }
    String summary =
        "cluster %s, %d replicas: %s"
            .formatted(HostIdentity.format(cluster), replicas, isReady() ? "ready" : "not ready");
    return String.join(
        "\n\n",
        Stream.concat(Stream.of(summary), pending.stream()).collect(Collectors.joining("\n- ")),
        table(hostRows),
        table(groupRows));
  }

  /** Returns one line of JSON, whose names are those of these records, and {@code isReady}. The id of the cluster is a string. */
  String toJson() {
    Stream<String> hostObjects =
        hosts.stream()
            .map(
                host ->
                    "{\"name\":%s,\"endpoint\":%s,\"answers\":%s,\"isWitness\":%s,\"isLeaving\":%s}"
                        .formatted(
                            quote(host.name),
                            quote(host.endpoint),
                            host.answers,
                            host.isWitness,
                            host.isLeaving));
    Stream<String> groupObjects =
        groups.stream()
            .map(
                group ->
                    "{\"name\":%s,\"places\":%s,\"ready\":%s,\"leader\":%s,\"deletedAt\":%s,\"versions\":%s}"
                        .formatted(
                            quote(group.name),
                            quote(group.places),
                            quote(group.ready),
                            group.leader.map(ClusterStatus::quote).orElse("null"),
                            group.deletedAt.map(time -> quote(time.toString())).orElse("null"),
                            toJson(group.versions)));
    return "{\"cluster\":%s,\"replicas\":%s,\"isReady\":%s,\"pending\":%s,\"hosts\":%s,\"groups\":%s}"
        .formatted(
            quote(HostIdentity.format(cluster)),
            replicas,
            isReady(),
            quote(pending),
            hostObjects.toList(),
            groupObjects.toList());
  }

  private static String toJson(Versions versions) {
    return versions.members().entrySet().stream()
        .map(member -> quote(member.getKey().value()) + ":" + member.getValue())
        .collect(
            Collectors.joining(
                ",", "{\"finalized\":" + versions.finalized() + ",\"members\":{", "}}"));
  }

  private static List<String> quote(List<String> texts) {
    return texts.stream().map(ClusterStatus::quote).toList();
  }

  private static String quote(String text) {
    return text.chars()
        .mapToObj(
            c ->
                c < ' ' || c > '~' || c == '"' || c == '\\'
                    ? "\\u%04x".formatted(c)
                    : Character.toString(c))
        .collect(Collectors.joining("", "\"", "\""));
  }

  private static String table(List<List<String>> rows) {
    String format =
        IntStream.range(0, rows.get(0).size())
            .mapToObj(
                column ->
                    "%-"
                        + rows.stream()
                            .mapToInt(row -> row.get(column).length())
                            .max()
                            .orElseThrow()
                        + "s")
            .collect(Collectors.joining("  "));
    return rows.stream()
        .map(row -> format.formatted(row.toArray()).stripTrailing())
        .collect(Collectors.joining("\n"));
  }
}
