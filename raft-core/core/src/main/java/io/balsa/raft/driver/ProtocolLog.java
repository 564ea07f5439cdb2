package io.balsa.raft.driver;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.ProtocolPrinter;
import io.balsa.raft.protocol.Ready;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the inputs and effects of each group's core at level TRACE. Used only on the event loop. */
final class ProtocolLog {
  static final String NAME = "io.balsa.raft.protocol";

  private static final Logger log = LoggerFactory.getLogger(NAME);

  private ProtocolLog() {}

  static void input(NodeId self, GroupId group, Input input) {
    if (log.isTraceEnabled()) {
      log.trace("{} {} input: {}", self, group, ProtocolPrinter.input(input));
    }
  }

  static void ready(NodeId self, GroupId group, Ready ready) {
    if (log.isTraceEnabled()) {
      for (String line : ProtocolPrinter.ready(ready)) {
        log.trace("{} {} ready: {}", self, group, line);
      }
    }
  }
}
