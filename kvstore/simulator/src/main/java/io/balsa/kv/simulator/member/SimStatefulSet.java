package io.balsa.kv.simulator.member;

import io.balsa.kv.members.PodNames;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A StatefulSet with parallel pod management and retained volumes, its kubelets, and the API through which its members see it. Like the real
 * controller, it deletes all surplus pods at once.
 */
public final class SimStatefulSet implements StatefulSetApi {
  private static final long GRACE = 120 * World.SECOND;

  private final World world;
  private final List<SimMember> pods;
  private int replicas;
  private Optional<Recorded> record = Optional.empty();
  private int version;
  private int failurePercent;
  private List<String> flags = List.of();
  private final Set<SimMember> held = new HashSet<>();

  /** Creates the set with no replicas, and the machines for as many pods as it may get. */
  public SimStatefulSet(SimMembers machines) {
    this.world = machines.world;
    this.pods =
        IntStream.range(0, PodNames.REPLICAS_MAX)
            .mapToObj(n -> machines.create("pod-" + n))
            .toList();
    machines.statefulSet = Optional.of(this);
    startMissingPods();
  }

  /** Returns the pods that should run. */
  public List<SimMember> pods() {
    return pods.subList(0, replicas);
  }

  public SimMember pod(int ordinal) {
    return pods.get(ordinal);
  }

  public void scale(int count) {
    replicas = count;
    pods.subList(count, pods.size()).forEach(this::delete);
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. */
  public void delete(SimMember pod) {
    pod.process().ifPresent(process -> world.after(GRACE, process.runtime()::crash));
    pod.stop();
  }

  /** Kills a pod, and doesn't start it before {@link #releaseAll}. */
  public void hold(SimMember pod) {
    held.add(pod);
    pod.crash();
  }

  public void releaseAll() {
    held.clear();
  }

  /** Sets further flags for the following starts. */
  public void setFlags(String... further) {
    flags = List.of(further);
  }

  public void deleteRecord() {
    record = Optional.empty();
  }

  public void markLost() {
    setRecord(new Lost());
  }

  /** Records a cluster as a restored pod does that can't reach the old members. */
  public void recordReplacement(long cluster) {
    setRecord(new Cluster(cluster, true));
  }

  /** Lets calls of the API fail. A failed write may have taken effect. */
  public void setFailurePercent(int percent) {
    failurePercent = percent;
  }

  @Override
  public int replicas() throws IOException {
    maybeFail();
    return replicas;
  }

  @Override
  public Optional<Recorded> readRecord() throws IOException {
    maybeFail();
    return record;
  }

  @Override
  public void writeRecord(Optional<Recorded> read, Content content) throws IOException {
    maybeFail();
    if (record.equals(read)) {
      setRecord(content);
    }
    maybeFail();
  }

  private void setRecord(Content content) {
    record = Optional.of(new Recorded(content, Integer.toString(++version)));
  }

  private void maybeFail() throws IOException {
    SimProcess caller = World.currentProcess().orElseThrow();
    caller.checkAlive();
    if (caller.random().nextInt(100) < failurePercent) {
      throw new IOException("simulated failure");
    }
  }

  private void startMissingPods() {
    List<String> all = new ArrayList<>(flags);
    all.addAll(List.of("--balsa-stateful-set=pod", "--balsa-refill-empty-directory"));
    pods().stream()
        .filter(pod -> !pod.isUp() && !held.contains(pod))
        .forEach(pod -> pod.start(all));
    world.after(3 * World.SECOND, this::startMissingPods);
  }
}
