package io.balsa.kv.admin;

import com.google.protobuf.Int64Value;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.PeerObservation;
import io.balsa.kv.proto.admin.Probe;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Asks the other members for their time, which measures both the round trip and the clock offset (Cristian's algorithm). Thread-safe. */
final class PeerProbes {
  static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration WINDOW = Duration.ofSeconds(10);

  /**
   * The number of samples that a measurement needs. The first responses are slow, because they also wait for a handshake, or for
   * a process that has just started or resumed.
   */
  private static final int SAMPLES_MIN = 3;

  private record Sample(MemberId peer, long nanos, Duration roundTrip, long offsetMillis) {}

  private record Received(Probe probe, long nanos) {}

  private final RaftRuntime runtime;
  private final PeerCalls calls;
  private final BiConsumer<MemberId, Duration> roundTrips;
  private final Set<MemberId> awaited = ConcurrentHashMap.newKeySet();

  /** Oldest first. Guarded by this. */
  private final List<Sample> samples = new ArrayList<>();

  /** The latest probe that this member has received from each peer. Guarded by this. */
  private final Map<MemberId, Received> received = new HashMap<>();

  /** @param roundTrips receives each round trip */
  PeerProbes(RaftRuntime runtime, PeerCalls calls, BiConsumer<MemberId, Duration> roundTrips) {
    this.runtime = runtime;
    this.calls = calls;
    this.roundTrips = roundTrips;
    calls.serve(
        PeerMethod.CLOCK,
        (probe, caller) -> {
          onProbe(probe);
          return CompletableFuture.completedFuture(Int64Value.of(runtime.currentTimeMillis()));
        });
  }

  private synchronized void onProbe(Probe probe) {
    expire();
    received.put(new MemberId(probe.getSender()), new Received(probe, runtime.nanoTime()));
  }

  /** Sends a probe, unless one is in flight. A failure leaves no sample; the transport reports its reason. */
  void send(MemberId peer, Probe probe) {
    if (awaited.add(peer)) {
      long start = runtime.nanoTime();
      var _ =
          calls
              .call(peer.toNodeId(), PeerMethod.CLOCK, probe, null, TIMEOUT)
              .thenAccept(time -> onResponse(peer, start, time.getValue()))
              .whenComplete((done, failure) -> awaited.remove(peer));
    }
  }

  private synchronized void onResponse(MemberId peer, long startNanos, long peerMillis) {
    // The peer read its clock at some point of the round trip, which gives a range for the offset.
    // Record the value closest to zero, so that a delay never looks like clock skew.
    long least = peerMillis - runtime.currentTimeMillis();
    long now = runtime.nanoTime();
    Duration roundTrip = Duration.ofNanos(now - startNanos);
    long most = least + roundTrip.toMillis();
    expire();
    samples.add(new Sample(peer, now, roundTrip, Math.max(least, Math.min(0, most))));
    roundTrips.accept(peer, roundTrip);
  }

  /** Adds the results of the recent probes from and to the peer to its observation. */
  synchronized void report(MemberId peer, PeerObservation.Builder link) {
    expire();
    Received latest = received.get(peer);
    if (latest != null) {
      link.setProcess(latest.probe().getProcess());
    }
    if (!link.getOutbound()) {
      return;
    }
    List<Sample> recent = samples.stream().filter(sample -> sample.peer().equals(peer)).toList();
    if (!recent.isEmpty()) {
      link.setClockOffsetMs(recent.get(recent.size() - 1).offsetMillis());
    }
    if (recent.size() >= SAMPLES_MIN) {
      long nanos =
          recent.stream().mapToLong(sample -> sample.roundTrip().toNanos()).min().orElseThrow();
      link.setRoundTripMs((float) (nanos / 1e6));
    }
  }

  private void expire() {
    long now = runtime.nanoTime();
    samples.removeIf(sample -> now - sample.nanos() > WINDOW.toNanos());
    received.values().removeIf(latest -> now - latest.nanos() > WINDOW.toNanos());
  }
}
