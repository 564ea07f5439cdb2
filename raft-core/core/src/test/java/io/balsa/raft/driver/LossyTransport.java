package io.balsa.raft.driver;

import static java.util.Objects.requireNonNull;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** A transport that drops or duplicates messages. Like a transport with I/O threads, it runs tasks of the host. */
final class LossyTransport implements Transport {
  /** Drops a message and reports this to the host. */
  static final int DISCARDED = -1;

  private final Transport transport;
  private final ToIntFunction<Message> copies;
  private final ExecutorService ioThread = Executors.newSingleThreadExecutor();
  private volatile @Nullable Inbound host;

  /** @param copies the number of times that each message is sent, or {@link #DISCARDED}; called on any thread */
  LossyTransport(Transport transport, ToIntFunction<Message> copies) {
    this.transport = transport;
    this.copies = copies;
  }

  @Override
  public void start(Inbound inbound) {
    host = inbound;
    transport.start(inbound);
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    List<GroupMessage> sent = new ArrayList<>();
    for (GroupMessage message : messages) {
      int count = copies.applyAsInt(message.message());
      if (count == DISCARDED) {
        requireNonNull(host).onDiscarded(to, message);
      }
      sent.addAll(Collections.nCopies(Math.max(0, count), message));
    }
    transport.send(to, sent);
  }

  @Override
  public boolean execute(Runnable task) {
    try {
      ioThread.execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false; // closed meanwhile
    }
  }

  @Override
  public void close() {
    transport.close();
    ioThread.shutdown();
  }
}
