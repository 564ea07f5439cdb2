package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.FinalState;
import io.balsa.examples.chaos.client.KvWire;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.model.Version;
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
import java.util.concurrent.atomic.AtomicReference;

/** Reads each member's data after the last write. Stateless. */
public final class FinalStateReader {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private FinalStateReader() {}

  /**
   * Returns the cluster's current revision. First waits until no key has a lease, or until a timeout, because the
   * expiry of a lease would change the revision again.
   */
  public static long revision(List<MemberCalls> members) {
    var unused =
        Await.holds(
            TIMEOUT,
            () ->
                members.stream()
                    .flatMap(member -> all(member, 0, false).stream())
                    .findFirst()
                    .filter(all -> all.getKvsList().stream().allMatch(kv -> kv.getLease() == 0))
                    .isPresent());
    long[] revision = new long[1];
    Await.until(
        "a linearizable read succeeds",
        TIMEOUT,
        () -> members.stream().anyMatch(member -> read(member, revision)));
    return revision[0];
  }

  private static boolean read(MemberCalls member, long[] revision) {
    try {
      member.reconnect();
      RangeRequest any = RangeRequest.newBuilder().setKey(KvWire.bytes("k")).build();
      revision[0] = member.kv().range(any).getHeader().getRevision();
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** @throws HarnessException if a member doesn't reach the revision in time */
  public static List<FinalState> states(List<MemberCalls> members, long revision) {
    List<FinalState> states = new ArrayList<>();
    for (MemberCalls member : members) {
      AtomicReference<RangeResponse> response = new AtomicReference<>();
      Await.until(
          member.member().name() + " has revision " + revision,
          TIMEOUT,
          () -> {
            all(member, revision, true).ifPresent(response::set);
            return response.get() != null;
          });
      RangeResponse all = java.util.Objects.requireNonNull(response.get());
      long hash =
          Integer.toUnsignedLong(
              member
                  .maintenance(TIMEOUT)
                  .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
                  .getHash());
      Map<String, Version> keys = new TreeMap<>();
      for (KeyValue kv : all.getKvsList()) {
        keys.put(kv.getKey().toStringUtf8(), KvWire.version(kv));
      }
      states.add(new FinalState(member.member().name(), all.getHeader().getRevision(), hash, keys));
    }
    return states;
  }

  private static Optional<RangeResponse> all(
      MemberCalls member, long revision, boolean serializable) {
    try {
      member.reconnect();
      RangeRequest everything =
          RangeRequest.newBuilder()
              .setKey(KvWire.bytes("\0"))
              .setRangeEnd(KvWire.bytes("\0"))
              .setSerializable(serializable)
              .build();
      RangeResponse all = member.kv().range(everything);
      return Optional.of(all).filter(response -> response.getHeader().getRevision() >= revision);
    } catch (StatusRuntimeException e) {
      return Optional.empty(); // Not available yet.
    }
  }
}
