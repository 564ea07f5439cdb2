package io.balsa.kv.ctl.migrate;

import io.balsa.kv.client.StoreClient;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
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
public final class Migration {
  /*
   *   source   ──── 41 ── 42 ── 43 ── 44 ─┐ writes blocked (CORRUPT alarm)
   *                  │     │     │     │  │
   *                  └─ watch ─────────┤  ├─ copy leases
   *                                    ▼  ▼
   *   standby  ──── 41 ── 42 ── 43 ── 44 ── promoted ── 45 ── 46
   *
   * The writes are blocked before the last revision is read, so no acknowledged write is missing.
   * Everything that takes long happens before: copying users and comparing the data.
   */

  /** UNAUTHENTICATED means that a token has expired. A wrong password has another code. */
  static final Set<Status.Code> RETRIED =
      Set.of(
          Status.Code.UNAVAILABLE,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.INTERNAL,
          Status.Code.UNAUTHENTICATED);

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Function<String, StoreClient> connector;
  private final List<String> sources;
  private final List<String> standbys;
  private final PrintWriter out;

  /** Empty if writes are blocked without asking. */
  private Optional<Confirmation> confirmation = Optional.empty();

  /**
   * @param connector creates a client of the member at a URL. The last revision must come from the member that has blocked
   *     the writes, so the client must not change to another member
   * @param out receives one line for each event that is relevant for the operator
   */
  public Migration(
      Function<String, StoreClient> connector,
      List<String> sources,
      List<String> standbys,
      PrintWriter out) {
    this.connector = connector;
    this.sources = List.copyOf(sources);
    this.standbys = List.copyOf(standbys);
    this.out = out;
  }

  @FunctionalInterface
  private interface Task {
    void run(MigrationSession session) throws IOException, InterruptedException;
  }

  /** Follows the source until the thread is interrupted. */
  public void follow() throws IOException, InterruptedException {
    run(session -> follow(session, unused -> {}));
  }

  /** Like {@link #follow()}, but keeps the standby cluster ready for a promotion without the source. */
  void followEverything() throws IOException, InterruptedException {
    retry(
        (source, standby) -> {
          MigrationSession session = new MigrationSession(source, standby);
          ClusterFollower follower = new ClusterFollower(source, standby.position(), session);
          follow(session, unused -> follower.poll());
        });
  }

  private void follow(MigrationSession session, Task afterStep)
      throws IOException, InterruptedException {
    long reported = 0;
    boolean wasBehind = true;
    while (!Thread.currentThread().isInterrupted()) {
      session.step();
      afterStep.run(session);
      boolean isBehind = session.lag() > 0;
      if (System.nanoTime() - reported > REPORT_NANOS || (wasBehind && !isBehind)) {
        reported = System.nanoTime();
        report(session);
      }
      wasBehind = isBehind;
    }
  }

  private void report(MigrationSession session) {
    if (session.lag() == 0) {
      say("The standby cluster is up to date at revision %d", session.applied());
    } else {
      say(
          "The standby cluster is at revision %d of %d",
          session.applied(), session.applied() + session.lag());
    }
  }

  /** Lets {@link #finish} wait for an Enter key in this input before it blocks writes. */
  public void confirmBy(InputStream in) {
    confirmation = Optional.of(new Confirmation(in));
  }

  /**
   * Blocks writes on the source, applies its last changes, and opens the standby cluster for writes. Succeeds without a
   * change if an earlier run has already done so.
   */
  public void finish() throws IOException, InterruptedException {
    try {
      run(this::finish);
    } catch (StatusRuntimeException e) {
      if (!StandbyCluster.isPromoted(e)) {
        throw e;
      }
      // The response to the promotion was lost, or an earlier run was killed after the promotion.
      retry((source, standby) -> confirmPromotion(source, standby, e));
    }
  }

  /** @param refusal the reason why the cluster can't be promoted */
  private void confirmPromotion(
      SourceCluster from, StandbyCluster to, StatusRuntimeException refusal) throws IOException {

    if (!from.isBlocked()) {
      throw refusal; // The migration hasn't promoted it, so it has other data.
    }
    long last = from.revision();
    say("The standby cluster is already promoted and accepts writes after revision %d", last);
    reportComparison(MigrationSession.compareAfterPromotion(from, to, last), last);
  }

  private void reportComparison(boolean isEqual, long revision) {
    say(
        isEqual
            ? "Both clusters have the same data at revision %d"
            : "The data at revision %d can't be compared, because the history was compacted there",
        revision);
  }

  private void finish(MigrationSession session) throws IOException, InterruptedException {
    session.catchUp();
    if (session.copyAuth()) {
      say("Copied the users and roles, which have changed since the snapshot");
    }
    session.copyLeases(true);
    boolean isEqual = session.compareData();
    reportComparison(isEqual, session.applied());
    if (confirmation.isPresent()) {
      await(confirmation.get(), session);
    }
    session.catchUp();

    long start = System.nanoTime();
    long last = session.blockSource();
    session.followTo(last);
    session.copyLeases(false);
    if (session.copyAuth()) { // The alarm doesn't block changes of users.
      say("Copied the users and roles again, which have changed in the meantime");
    }
    session.promote();
    say(
        "The standby cluster is promoted and accepts writes after revision %d. Writes were blocked"
            + " for %d ms",
        last, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
    reportComparison(session.compareAfterPromotion(last), last);
    say(
        "The source refuses writes from now on. To go back to it, run 'etcdctl alarm disarm'"
            + " there");
  }

  /** Follows the source until the operator has confirmed. */
  private void await(Confirmation confirmed, MigrationSession session)
      throws IOException, InterruptedException {
    if (confirmed.request()) {
      say("Ready to block writes on the source. Press Enter to continue");
    }
    while (!confirmed.isGiven()) {
      session.step();
    }
  }

  /** Checks whether the standby cluster can follow the source, and reports what {@link #finish} would do. */
  public void dryRun() throws IOException, InterruptedException {
    run(
        session -> {
          session.checkStart();
          report(session);
          say(
              "--finish would apply these revisions, block writes on the source with a CORRUPT"
                  + " alarm, and open the standby cluster for writes");
        });
  }

  private void run(Task task) throws IOException, InterruptedException {
    retry((source, standby) -> task.run(new MigrationSession(source, standby)));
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
      try (SourceCluster from = new SourceCluster(connector.apply(source));
          StandbyCluster to = new StandbyCluster(connector.apply(standby))) {
        attempt.run(from, to);
        return;
      } catch (StatusRuntimeException e) {
        if (!RETRIED.contains(e.getStatus().getCode())) {
          throw e;
        }
        say(
            "Lost the connection to %s or %s (%s); connecting again",
            source, standby, e.getStatus().getDescription());
      }
      LockSupport.parkNanos(RETRY_NANOS);
    }
  }

  private void say(String format, Object... values) {
    out.println(format.formatted(values));
    out.flush();
  }
}
