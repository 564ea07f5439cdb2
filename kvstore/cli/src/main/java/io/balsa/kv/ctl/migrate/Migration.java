package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.migrate.SourceCluster.AuthMark;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.state.rows.Alarm;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Keeps a standby cluster up to date and promotes it. Connects again, to the next members, if a connection fails. May be
 * interrupted at any time and started again.
 */
final class Migration {
  /*
   *   source   ──── 41 ── 42 ── 43 ── 44 ─┐ writes blocked (CORRUPT alarm)
   *                  │     │     │     │  │
   *                  └─ watch ─────────┤  ├─ copy leases and users
   *                                    ▼  ▼
   *   standby  ──── 41 ── 42 ── 43 ── 44 ── promoted ── 45 ── 46
   *
   * The writes are blocked before the last revision is read, so no acknowledged write is missing.
   * Everything that takes long happens before: copying users and comparing the data.
   *
   * etcd renews leases in spite of the alarm, so the promoted cluster holds them for as long (LeaseKeeper).
   */

  /**
   * The status codes after which an attempt is repeated. UNAUTHENTICATED means an expired token; a wrong password has another
   * code.
   */
  private static final Set<Status.Code> RETRIED =
      Set.of(
          Status.Code.UNAVAILABLE,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.INTERNAL,
          Status.Code.UNAUTHENTICATED);

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Function<String, StoreClient> connector;
  private final List<String> sources;
  private final List<String> standbys;
  private final PrintWriter out;
  private final Invocation invocation;

  /** Present if the promoted cluster holds leases. It outlasts the attempt that has promoted the cluster. */
  private Optional<LeaseKeeper> keeper = Optional.empty();

  /** The source's users and roles at the promotion, or at their last reported change. etcd's alarm blocks none. */
  private Optional<AuthMark> copiedAuth = Optional.empty();

  /**
   * @param connector creates a client of the member at a URL. The source is checked for each client, so the client must
   *     not change to another URL
   * @param out receives one line for each event that is relevant for the operator
   */
  Migration(
      Function<String, StoreClient> connector,
      List<String> sources,
      List<String> standbys,
      PrintWriter out,
      Invocation invocation) {
    this.connector = connector;
    this.sources = List.copyOf(sources);
    this.standbys = List.copyOf(standbys);
    this.out = out;
    this.invocation = invocation;
  }

  /** Follows the source until the thread is interrupted. */
  void follow() throws IOException, InterruptedException {
    retry((source, standby) -> new ClusterFollower(source, standby, out).run());
  }

  /** Checks whether the standby cluster can follow the source, and reports what {@link #promote} would do. */
  void dryRun() throws IOException, InterruptedException {
    retry((source, standby) -> {
      new ClusterFollower(source, standby, out).reportLag();
      checkSuccession(source, standby);
    });
    say(
        "The promotion would copy the remaining changes, block writes on the source with a CORRUPT"
            + " alarm, and open the standby cluster for writes");
  }

  /**
   * Blocks writes on the source, applies its last changes, and opens the standby cluster for writes. Returns when the source
   * confirms no lease any more. Continues where an earlier run has stopped.
   *
   * @param confirmation empty to block writes without asking
   */
  void promote(Optional<Confirmation> confirmation) throws IOException, InterruptedException {
    try {
      retry((source, standby) -> promote(source, standby, confirmation));
    } catch (StatusRuntimeException e) {
      if (!StandbyCluster.isPromoted(e)) {
        throw e;
      }
      // The standby is already promoted: the response was lost, or an earlier run was killed after
      // the promotion.
      say("The cluster is no standby any more; checking the source. %s", LeaseKeeper.ADVICE);
      retry((source, standby) -> {
        if (!source.handovers().contains(Alarm.handoverTo(standby.clusterId()))) {
          throw e; // No planned promotion has happened, so the cluster has other data.
        }
        long last = source.revision();
        copiedAuth = copiedAuth.or(() -> Optional.of(source.authMark()));
        keeper =
            standby.holdsLeases()
                ? Optional.of(new LeaseKeeper(source, sources, source.leases()))
                : Optional.empty();
        compare(source, standby, last);
        say("The standby cluster is already promoted and accepts writes after revision %d", last);
      });
    }
    if (keeper.isPresent()) {
      var connections = new LeaseKeeper.Connections(this::sourceAt, this::standbyAt, standbys);
      keeper.get().run(connections, this::reportAuthChange, line -> say("%s", line));
    }
  }

  private void promote(
      SourceCluster source, StandbyCluster standby, Optional<Confirmation> confirmation)
      throws IOException, InterruptedException {
    ClusterFollower follower = new ClusterFollower(source, standby, out);
    checkSuccession(source, standby);
    sayComparison(follower.verify(), follower.applied());
    if (confirmation.isPresent()) {
      await(confirmation.get(), follower);
    }
    follower.catchUp();

    say("Blocking writes on the source. If this command stops, repeat it");
    Alarm handover = Alarm.handoverTo(standby.clusterId());
    long start = System.nanoTime();
    source.block(handover);
    checkSuccession(source, standby); // Again, because two promotions may run at the same time.
    do {
      copiedAuth = Optional.of(source.authMark());
      follower.finish();
    } while (hasAuthChanged(source));
    Set<Long> leases = source.leases();
    boolean needsHold = !leases.isEmpty() && !source.refusesRenewals();
    keeper = needsHold ? Optional.of(new LeaseKeeper(source, sources, leases)) : Optional.empty();
    follower.promote(needsHold);
    say(
        "The standby cluster is promoted and accepts writes after revision %d. Writes were blocked"
            + " for %d ms",
        follower.applied(), TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
    compare(source, standby, follower.applied());
    say(
        "The source refuses writes from now on. To go back to it, stop the new cluster, and run"
            + " 'etcdctl alarm disarm' on the source");
  }

  /** Fails if the standby cluster can't be the only one that continues the source's revisions and leases. */
  private static void checkSuccession(SourceCluster source, StandbyCluster standby) {
    Alarm own = Alarm.handoverTo(standby.clusterId());
    if (!source.handovers().stream().allMatch(own::equals)) {
      throw new CtlException(
          "this standby cluster isn't promoted, because the source is blocked for another one, and both would give the same revisions to"
              + " different writes. If the other one was never promoted, run 'etcdctl alarm disarm' on the source, and repeat this command."
              + " Otherwise, create this standby again from the other one, or stop both others and promote it without --planned");
    }
    if (source.holdsLeases()) {
      throw new CtlException(
          "this standby cluster isn't promoted, because the source still holds leases since its own promotion. Repeat that command until"
              + " it prints 'Finished', or run 'balsactl standby promote --force' there if its former source is stopped for good");
    }
  }

  /** Compares the data after the promotion, when the operator may already be stopping the source. */
  private void compare(SourceCluster source, StandbyCluster standby, long revision) {
    try {
      sayComparison(DataComparison.proveEqual(source, standby, revision), revision);
      reportAuthChange(source);
    } catch (StatusRuntimeException e) {
      if (!isTemporary(e)) {
        throw e;
      }
      say(
          "The data at revision %d wasn't compared again: %s",
          revision, CallFailure.reason(e.getStatus()));
    }
  }

  private boolean hasAuthChanged(SourceCluster source) {
    return copiedAuth.isPresent() && !copiedAuth.get().equals(source.authMark());
  }

  private void reportAuthChange(SourceCluster source) {
    if (hasAuthChanged(source)) {
      copiedAuth = Optional.of(source.authMark());
      say(
          "Warning: the source's users or roles have changed since the promotion, and the new cluster lacks"
              + " this change. Repeat it there");
    }
  }

  private void sayComparison(boolean isProven, long revision) {
    say(
        isProven
            ? "Both clusters have the same data at revision %d"
            : "The data at revision %d can't be compared, because the history was compacted there",
        revision);
  }

  /** Follows the source until the operator has confirmed. */
  private void await(Confirmation confirmed, ClusterFollower follower)
      throws IOException, InterruptedException {
    if (confirmed.request()) {
      say("Ready to block writes on the source. Press Enter to continue");
    }
    while (!confirmed.isGiven()) {
      follower.step();
    }
  }

  @FunctionalInterface
  private interface Attempt {
    void run(SourceCluster source, StandbyCluster standby) throws IOException, InterruptedException;
  }

  /** Repeats the attempt with the next members until no connection fails. */
  private void retry(Attempt attempt) throws IOException, InterruptedException {
    for (int number = 0; ; number++) {
      String source = sources.get(number % sources.size());
      String standby = standbys.get(number % standbys.size());
      try (SourceCluster from = sourceAt(source);
          StandbyCluster to = standbyAt(standby)) {
        attempt.run(from, to);
        return;
      } catch (StatusRuntimeException e) {
        if (!isTemporary(e)) {
          throw e;
        }
        say(
            "Lost the connection to %s or %s (%s); connecting again",
            source, standby, e.getStatus().getDescription());
      }
      LockSupport.parkNanos(RETRY_NANOS);
    }
  }

  private SourceCluster sourceAt(String url) {
    return new SourceCluster(connector.apply(url), invocation);
  }

  private StandbyCluster standbyAt(String url) {
    return new StandbyCluster(connector.apply(url));
  }

  /**
   * Returns whether the attempt should be repeated. That includes "too many requests": the clients wait at rate limits by
   * themselves, but a limit that blocks them completely also ends a running watch.
   */
  static boolean isTemporary(StatusRuntimeException e) {
    return RETRIED.contains(e.getStatus().getCode())
        || StoreErrors.is(e, KvError.TOO_MANY_REQUESTS);
  }

  private void say(String format, Object... values) {
    out.println(format.formatted(values));
    out.flush();
  }
}
