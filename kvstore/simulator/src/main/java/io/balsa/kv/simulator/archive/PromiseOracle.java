package io.balsa.kv.simulator.archive;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.simulator.run.StoreRun;
import java.io.IOException;
import java.util.Optional;

/**
 * Checks that the reported backup status is true. If a cluster reports an entry as archived, a restore without options must yield
 * this cluster's data through that entry, or refuse to choose a timeline. Otherwise, a member must report an error within two
 * minutes, as scaled by the seed.
 */
final class PromiseOracle {
  static final String PROPERTY = "BackupDoesNotLie";

  private final StoreRun run;
  private final ArchiveOracle oracle;
  private final Site site;

  /** The oldest reported status that the archive hasn't confirmed and the cluster hasn't withdrawn. */
  private Optional<BackupStatus> promise = Optional.empty();

  private long promisedAt;

  PromiseOracle(StoreRun run, ArchiveOracle oracle, Site site) {
    this.run = run;
    this.oracle = oracle;
    this.site = site;
  }

  /** Returns whether a reported status is still unconfirmed. Fails the run if that has lasted too long. */
  boolean check() {
    Optional<BackupStatus> latest =
        site.statuses().stream().filter(status -> status.getArchivedIndex() > 0).findFirst();
    if (site.error().isPresent() || latest.isEmpty()) {
      promise = Optional.empty();
    } else if (promise.isEmpty() || !promise.get().getTimeline().equals(site.timeline())) {
      promise = latest;
      promisedAt = run.now();
    }
    promise = promise.filter(said -> !isKept(said));
    // Add a tenth to the time limit, because clocks drift by a few percent.
    long deadline = promisedAt + oracle.config.proofAgeMax().toNanos() * 11 / 10 + SECOND;
    run.check(
        promise.isEmpty() || run.now() < deadline,
        PROPERTY,
        "no member reports an error, but a restore lacks %s",
        promise);
    return promise.isPresent();
  }

  /** Blocks until the archive confirms the reported status, or the cluster withdraws it. */
  void await() {
    while (check()) {
      run.sleep(200 * MILLI);
    }
  }

  private boolean isKept(BackupStatus said) {
    try {
      return oracle.latest().orElse(said.getTimeline()).equals(said.getTimeline())
          && oracle.archive.read(said.getTimeline()).intervals().stream()
              .anyMatch(part -> part.last().index() >= said.getArchivedIndex());
    } catch (IOException e) {
      throw run.violation(PROPERTY, "%s", e);
    }
  }
}
