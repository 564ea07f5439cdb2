package io.balsa.raft.driver;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.CoreObserver;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.ProtocolPrinter;
import io.balsa.raft.protocol.Ready;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the inputs and effects of each group's core at level TRACE. Used only on the event loop. */
public final class ProtocolLog implements CoreObserver {
  static final String NAME = "io.balsa.raft.protocol";

  private static final Logger log = LoggerFactory.getLogger(NAME);

  private final NodeId self;

  public ProtocolLog(NodeId self) {
    this.self = self;
  }

  @Override
  public void onInput(GroupId group, Input input) {
    if (log.isTraceEnabled()) {
      log.trace("{} {} input: {}", self, group, ProtocolPrinter.input(input));
    }
  }

  @Override
  public void onReady(GroupId group, CoreStatus status, Ready ready) {
    if (log.isTraceEnabled()) {
      for (String line : ProtocolPrinter.ready(ready)) {
        log.trace("{} {} ready: {}", self, group, line);
      }
    }
  }
}
