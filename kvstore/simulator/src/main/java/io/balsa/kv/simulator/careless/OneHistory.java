package io.balsa.kv.simulator.careless;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.HashKv;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Writes and reads at all ready members, and checks that each linearizable answer contains the earlier ones. It compares checksums of
 * all keys, which are independent of the hashes that the members exchange.
 */
final class OneHistory {
  private final StoreRun run;
  private final SplittableRandom random;
  private final List<SimMember> members;
  private final Set<SimMember> serving = new HashSet<>();
  private Optional<HashKv> answer = Optional.empty();

  /** Only reads that begin after this time are compared with earlier answers. */
  private long countsAfter;

  OneHistory(StoreRun run, List<SimMember> members) {
    this.run = run;
    this.random = run.random();
    this.members = members;
  }

  /** Forgets the answers so far, and ignores reads that begin up to this time. Later reads may then show a different history. */
  void excuseUntil(long time) {
    countsAfter = time;
    answer = Optional.empty();
  }

  void forgetWhoServes() {
    serving.clear();
  }

  boolean serves(SimMember member) {
    return member.isReady() && serving.contains(member);
  }

  void call() {
    List<SimMember> ready =
        members.stream().filter(SimMember::isReady).filter(member -> !isDisplaced(member)).toList();
    if (!ready.isEmpty()) {
      PutRequest.Builder put =
          PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + run.now()));
      var _ =
          context(ready.get(random.nextInt(ready.size())))
              .router()
              .propose(KvCommand.newBuilder().setPut(put));
    }
    ready.forEach(this::read);
  }

  private void read(SimMember member) {
    MemberContext context = context(member);
    Optional<HashKv> earlier = answer;
    long start = run.now();
    var _ =
        context
            .router()
            .readBarrier()
            .thenRun(() -> {
              if (start > countsAfter) {
                check(member, context.state(), earlier);
              }
            });
  }

  private void check(SimMember member, KvStateMachine state, Optional<HashKv> earlier) {
    HashKv now = state.hashKv(0);
    HashKv before = earlier.orElse(now);
    boolean follows =
        before.equals(now)
            || (before.hashRevision() < now.hashRevision()
                && before.equals(state.hashKv(before.hashRevision())));
    run.check(follows, "OneHistory", "%s answers %s, which doesn't follow %s", member, now, before);
    answer = Optional.of(now);
    serving.add(member);
  }

  /** Whether the member refuses all clients. {@link RealStoreOracle} checks that it does. */
  static boolean isDisplaced(SimMember member) {
    return member.engine().filter(engine -> engine.details().getIsDisplaced()).isPresent();
  }

  static MemberContext context(SimMember member) {
    return member.engine().orElseThrow().context();
  }
}
