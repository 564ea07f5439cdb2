package io.balsa.raft.server.spi;

import io.balsa.raft.model.Bytes;
import java.util.Collection;

/** A state machine that knows which long polls its changes concern. */
public interface SelectiveWakeUp {
  /** Returns the queries whose results may have changed since the last call. Called on the apply thread, also after a restore. */
  Collection<Bytes> takeChangedQueries();
}
