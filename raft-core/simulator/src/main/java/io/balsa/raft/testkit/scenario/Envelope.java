package io.balsa.raft.testkit.scenario;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.ProtocolPrinter;

/** A message in flight. */
record Envelope(NodeId from, long directory, NodeId to, Message message) {

  /** Returns the first word of the message's printed form. */
  String kind() {
    String text = ProtocolPrinter.message(message);
    return text.substring(0, text.indexOf(' '));
  }

  @Override
  public String toString() {
    return from + " > " + to + " " + ProtocolPrinter.message(message);
  }
}
