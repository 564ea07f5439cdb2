package io.balsa.kv.simulator.operator;

import static io.balsa.raft.testkit.world.World.FOREVER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.proto.Member;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Changes the members while the faults last. It is hasty, and relies on the cluster to refuse what is dangerous. */
public final class Operator implements Workload {
  private static final int MEMBERS_MAX = 5;

  private final StoreRun run;
  private final SimCluster cluster;
  private final Caretaker caretaker;
  private final MemberCalls calls;
  private final SplittableRandom random;
  private final List<Runnable> tasks = new ArrayList<>();

  /** The new machine of each member whose move the cluster hasn't confirmed yet, by its former machine. */
  private final Map<SimMember, SimMember> pendingMoves = new LinkedHashMap<>();

  private int working;

  public Operator(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    this.caretaker = run.get(Caretaker.class);
    this.calls = new MemberCalls(run, "operator");
    this.random = run.world().random("operator");
    offer("add-member", () -> add(random.nextBoolean()));
    offer("promote-member", this::promoteLearners);
    offer("remove-member", () -> remove(anyMember()));
    offer("replace-members", this::replaceAll);
    offer("move-member", this::moveToNewMachine);
    offer(
        "move-leader",
        () -> cluster.leader().ifPresent(leader -> calls.moveLeader(leader, anyMember())));
  }

  private void offer(String name, Runnable task) {
    if (run.enables(name, 50)) {
      tasks.add(task);
    }
  }

  /** Turns off {@code --strict-reconfig-check} in most runs, because it refuses most changes within five seconds of a fault. */
  @Override
  public List<String> flags() {
    return List.of("--strict-reconfig-check=" + !run.enables("lax-reconfig", 75));
  }

  @Override
  public void start() {
    working = run.enables("second-operator", 25) ? 2 : 1;
    for (int i = 0; i < working; i++) {
      run.after(0, this::work);
    }
  }

  private void work() {
    var _ =
        run.world()
            .await(
                () ->
                    cluster.members().stream().anyMatch(SimMember::isReady) && !listed().isEmpty(),
                FOREVER);
    growLikeKubeadm();
    while (isOnDuty() && !tasks.isEmpty()) {
      tasks.get(random.nextInt(tasks.size())).run();
      pause(1 << random.nextInt(3));
    }
    working--;
  }

  /** Adds one learner at a time, and repeats its promotion until it has caught up. Older versions add voters. */
  private void growLikeKubeadm() {
    boolean usesLearners = random.nextBoolean();
    while (isOnDuty()
        && cluster.ledger().committed().voters().size() < 3
        && run.enables("grow", 85)) {
      if (cluster.ledger().committed().learners().isEmpty()) {
        add(usesLearners);
      }
      pause(1);
      promoteLearners();
    }
  }

  private void add(boolean isLearner) {
    if (listed().size() < MEMBERS_MAX) {
      calls.add(cluster.newMachine(), isLearner);
    }
  }

  private void promoteLearners() {
    listed().stream().filter(Member::getIsLearner).forEach(calls::promote);
  }

  /** Returns the member's machine if the operator has wiped it at once, instead of waiting until the member stops. */
  @CanIgnoreReturnValue
  private Optional<SimMember> remove(Member member) {
    Optional<SimMember> machine = machineOf(member);
    if (!calls.remove(member) || random.nextBoolean()) {
      return Optional.empty();
    }
    Optional<SimMember> free = machine.filter(old -> cluster.listedAt(old).isEmpty());
    free.ifPresent(caretaker::wipe);
    return free;
  }

  /** Replaces one member after the other, without waiting for the new ones. */
  private void replaceAll() {
    boolean addsFirst = random.nextBoolean();
    for (Member old : listed()) {
      if (!isOnDuty()) {
        return;
      }
      if (addsFirst) {
        add(false);
        remove(old);
      } else {
        remove(old).ifPresentOrElse(machine -> calls.add(machine, false), () -> add(false));
      }
      pause(1);
    }
  }

  /** Carries a member's disk to a machine with other URLs. */
  private void moveToNewMachine() {
    Member member = anyMember();
    NodeId node = MemberList.node(member);
    SimMember from = machineOf(member).filter(SimMember::isReady).orElse(null);
    if (from == null || !cluster.ledger().tryImpair(node)) {
      return;
    }
    SimMember to = cluster.newMachine();
    caretaker.moving.addAll(List.of(from, to));
    pendingMoves.put(from, to);
    cluster.retire(from);
    to.copyDiskFrom(from);
    from.wipe();
    String declaration = "--balsa-moved-from=" + (random.nextBoolean() ? from.peerUrl() : "");
    cluster
        .supervise(to, () -> Stream.concat(flagsAfterMoves(to), Stream.of(declaration)).toList())
        .startAfter(random.nextLong(run.electionNanos()));
    boolean isCertain = true;
    while (cluster.ledger().committed().contains(node) && !calls.update(member, to)) {
      isCertain = false;
      pause(2);
    }
    caretaker.moving.removeAll(List.of(from, to));
    pendingMoves.remove(from);
    // If the update was retried, the member stays marked as impaired: a late duplicate of the
    // request would undo its next move.
    if (isCertain) {
      recoverOnceStarted(node, to);
    }
  }

  /**
   * Returns a moved member's flags with the new URLs of the other members that are moving, as the guide demands. Two moved members
   * that each list the other's former URL never connect (decision 86).
   */
  private Stream<String> flagsAfterMoves(SimMember machine) {
    List<String> flags = new ArrayList<>(cluster.joinFlags(machine));
    pendingMoves.forEach((from, to) -> {
      if (to != machine) {
        flags.replaceAll(flag -> flag.replace(from.peerUrl(), to.peerUrl()));
      }
    });
    return flags.stream();
  }

  /**
   * Marks the moved member as recovered once it has started. Without {@code --balsa-moved-from}, it exits until it reaches a peer
   * that knows of the move.
   */
  private void recoverOnceStarted(NodeId node, SimMember machine) {
    if (cluster.id(machine).isPresent()) {
      cluster.ledger().onRecovered(node);
    } else {
      run.after(run.electionNanos(), () -> recoverOnceStarted(node, machine));
    }
  }

  private List<Member> listed() {
    return cluster.ledger().list().members();
  }

  private Member anyMember() {
    List<Member> members = listed();
    return members.get(random.nextInt(members.size()));
  }

  private Optional<SimMember> machineOf(Member member) {
    return cluster.members().stream()
        .filter(machine -> member.getPeerURLsList().contains(machine.peerUrl()))
        .findFirst();
  }

  private boolean isOnDuty() {
    return run.phase() == Phase.FAULTS;
  }

  private void pause(int electionsMax) {
    run.sleep(random.nextLong(electionsMax * run.electionNanos()));
  }

  @Override
  public Optional<String> unrecovered() {
    return working == 0 ? Optional.empty() : Optional.of("the operator can't finish a change");
  }
}
