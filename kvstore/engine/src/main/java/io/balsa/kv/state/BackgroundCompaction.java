package io.balsa.kv.state;

import io.balsa.kv.model.KvFailpoint;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes compacted history on a lane of its own, in small steps with a pause between them. Thread-safe. */
public final class BackgroundCompaction implements ApplyListener {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundCompaction.class);

  /** The pause before a retry: long enough not to flood the log, short enough to recover quickly from a failure. */
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

  private final KvStateMachine state;
  private final Lane lane;

  /** Whether a step is scheduled. Confined to the lane. */
  private boolean isActive;

  private BackgroundCompaction(RaftRuntime runtime, KvStateMachine state) {
    this.state = state;
    this.lane = runtime.lane("balsa-kv-compaction");
  }

  /** Continues an interrupted removal, and performs all future ones. Closing the state ends the steps. */
  public static void start(RaftRuntime runtime, KvStateMachine state) {
    BackgroundCompaction compaction = new BackgroundCompaction(runtime, state);
    state.addListener(compaction);
    compaction.wake();
  }

  @Override
  public void onCompacted(long revision) {
    Failpoints.at(KvFailpoint.COMPACTION_BEFORE_WAKE);
    wake();
  }

  @Override
  public void onRestored() {
    wake();
  }

  private void wake() {
    lane.execute(() -> {
      if (!isActive) {
        step();
      }
    });
  }

  private void step() {
    try {
      isActive = state.compactStep();
      if (isActive) {
        lane.schedule(state.config().compaction().pause(), this::step);
      }
    } catch (RuntimeException | Error e) {
      LOG.error("can't remove compacted history; retrying in {} s", RETRY_PAUSE.toSeconds(), e);
      isActive = true;
      lane.schedule(RETRY_PAUSE, this::step);
    }
  }
}
