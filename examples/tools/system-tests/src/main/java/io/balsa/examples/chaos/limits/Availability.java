package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.client.Failures;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.testkit.process.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Checks that each healthy member keeps serving small writes and linearizable reads. Thread-safe. */
final class Availability {
  /**
   * The longest tolerated outage. It suffices to detect a faulty leader, to elect another, and to let a call to the old leader
   * time out.
   */
  private static final Duration OUTAGE_MAX = Duration.ofSeconds(30);

  private final Testbed testbed;
  private final AtomicLong longestOutageNanos = new AtomicLong();
  private final List<Probe> probes;
  private volatile @Nullable MemberCalls flooded;

  Availability(Testbed testbed) {
    this.testbed = testbed;
    this.probes = testbed.members().stream().map(Probe::new).toList();
    probes.forEach(probe -> testbed.repeat("availability", probe::run));
  }

  /** Sets the one member that may refuse probes because other clients have exhausted its limits; null for none. */
  void setFlooded(@Nullable MemberCalls member) {
    flooded = member;
  }

  /** Waits until each of the members has served a probe that started after this call, or has exited. */
  void await(List<MemberCalls> members) {
    long now = System.nanoTime();
    for (Probe probe : probes) {
      if (members.contains(probe.member)) {
        boolean serves =
            Await.holds(
                testbed.patience(),
                () -> probe.servedNanos - now > 0 || !probe.member.member().isRunning());
        Testbed.require(
            serves,
            "%s hasn't recovered within %d s: %s",
            probe.member.member(),
            testbed.patience().toSeconds(),
            probe.lastError);
      }
    }
  }

  double longestOutageSeconds() {
    return longestOutageNanos.get() / 1e9;
  }

  private final class Probe {
    private final MemberCalls member;
    private long outageStartNanos = System.nanoTime();
    private volatile long servedNanos = System.nanoTime();
    private volatile String lastError = "no response";

    Probe(MemberCalls member) {
      this.member = member;
    }

    void run() {
      long start = System.nanoTime();
      boolean wasExempt = isExempt();
      boolean served = serves();
      long now = System.nanoTime();
      if (wasExempt || isExempt()) {
        outageStartNanos = now;
      } else {
        long outage = now - outageStartNanos;
        longestOutageNanos.accumulateAndGet(outage, Math::max);
        Testbed.require(
            served || outage < OUTAGE_MAX.plus(testbed.allowance()).toNanos(),
            "%s is healthy, but hasn't served for %.0f s: %s",
            member.member(),
            outage / 1e9,
            lastError);
        Testbed.require(
            served || !lastError.contains("database space exceeded"),
            "%s has room, but refuses writes: %s",
            member.member(),
            lastError);
      }
      if (served) {
        outageStartNanos = now;
        servedNanos = start;
      }
    }

    private boolean isExempt() {
      return member == flooded || !testbed.healthy().contains(member);
    }

    private boolean serves() {
      String key = "/probe/" + member.member().name();
      try {
        long revision = Testbed.touch(member, key);
        RangeResponse read = member.kv().range(KeySpan.of(key).range().build());
        Testbed.require(
            read.getKvsCount() == 1 && read.getKvs(0).getModRevision() >= revision,
            "%s doesn't return the write of revision %d: %s",
            member.member(),
            revision,
            read);
        return true;
      } catch (StatusRuntimeException e) {
        lastError = Failures.text(e);
        testbed.prepareRetry(member, e);
        return false;
      }
    }
  }
}
