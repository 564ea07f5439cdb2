package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.client.Failures;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Repeats calls until they succeed, and fails the run if that takes too long. Called by the nemesis thread.
 *
 * @param needsRestart selects the members to restart before each attempt if they have exited
 */
record Retries(FaultContext world, Predicate<ClusterMember> needsRestart) {
  private static final Duration DEADLINE = Duration.ofSeconds(120);
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** Tries all members in turn, and returns the first response. */
  <T> T call(String what, Function<MemberCalls, T> call) {
    List<T> responses = new ArrayList<>();
    onAny(what, member -> responses.add(call.apply(member)));
    return responses.get(0);
  }

  /** Tries all members in turn until the attempt returns true. */
  void onAny(String what, Predicate<MemberCalls> attempt) {
    repeat(what, world.members(), attempt);
  }

  /** Tries each member until the attempt returns true for it. */
  void onEach(String what, Predicate<MemberCalls> attempt) {
    world.members().forEach(member -> repeat(what, List.of(member), attempt));
  }

  private void repeat(String what, List<ClusterMember> members, Predicate<MemberCalls> attempt) {
    Map<String, String> errors = new LinkedHashMap<>();
    long start = System.nanoTime();
    while (System.nanoTime() - start < DEADLINE.toNanos() && !world.cluster().isClosed()) {
      for (ClusterMember member : members) {
        world.members().stream().filter(needsRestart).forEach(world::restartIfExited);
        try {
          world.calls(member).reconnect();
          if (attempt.test(world.calls(member))) {
            return;
          }
          errors.put(member.name(), "a different result");
        } catch (StatusRuntimeException e) {
          errors.put(member.name(), Failures.text(e));
        }
      }
      Await.pause(PAUSE);
    }
    throw new HarnessException(
        "failed to " + what + " within " + DEADLINE.toSeconds() + " s: " + errors);
  }
}
