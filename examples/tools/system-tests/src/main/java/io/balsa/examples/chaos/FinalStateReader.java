package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.FinalState;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.model.Version;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.testkit.process.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Reads each member's data after the last write. Stateless. */
public final class FinalStateReader {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private FinalStateReader() {}

  /**
   * Returns the cluster's current revision. First waits until no key has a lease, or until a timeout, because the
   * expiry of a lease would change the revision again.
   */
  public static long revision(List<MemberCalls> members) {
    Supplier<Optional<RangeResponse>> latest =
        () -> members.stream().flatMap(member -> all(member, 0, false).stream()).findFirst();
    Predicate<RangeResponse> hasNoLease =
        all -> all.getKvsList().stream().allMatch(kv -> kv.getLease() == 0);
    var _ = Await.holds(TIMEOUT, () -> latest.get().filter(hasNoLease).isPresent());
    return Await.present("a linearizable read succeeds", TIMEOUT, latest).getHeader().getRevision();
  }

  /** @throws HarnessException if a member doesn't reach the revision in time */
  public static List<FinalState> states(List<MemberCalls> members, long revision) {
    List<FinalState> states = new ArrayList<>();
    for (MemberCalls member : members) {
      String goal = member.member().name() + " has revision " + revision;
      RangeResponse all = Await.present(goal, TIMEOUT, () -> all(member, revision, true));
      long hash =
          Integer.toUnsignedLong(
              member
                  .maintenance(TIMEOUT)
                  .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
                  .getHash());
      Map<String, Version> keys = new TreeMap<>();
      for (KeyValue kv : all.getKvsList()) {
        keys.put(kv.getKey().toStringUtf8(), Version.of(kv));
      }
      states.add(new FinalState(member.member().name(), all.getHeader().getRevision(), hash, keys));
    }
    return states;
  }

  private static Optional<RangeResponse> all(
      MemberCalls member, long revision, boolean serializable) {
    try {
      member.reconnect();
      RangeRequest everything = KeySpan.ALL.range().setSerializable(serializable).build();
      RangeResponse all = member.kv().range(everything);
      return Optional.of(all).filter(response -> response.getHeader().getRevision() >= revision);
    } catch (StatusRuntimeException e) {
      return Optional.empty(); // Not available yet.
    }
  }
}
