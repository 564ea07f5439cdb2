package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.Send.Append;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends the append requests of one group. Requests with cached entries are added to the {@link OutboundBatch}. Entries
 * that are no longer cached are read on a reader thread, which then sends the request. Thread-safe.
 */
final class AppendSender {
  /*
   * The requests to each peer stay in order, because a follower rejects entries that would leave a gap in its log.
   * While store reads for a peer are pending, new requests to this peer wait in the same queue. If the queue is full,
   * new requests are dropped, because Raft tolerates lost messages.
   *
   * An append request is obsolete if the log no longer contains the request's last entry. This happens after this node
   * has lost leadership and the new leader has truncated the log. If the log still contains the last entry, all entries
   * before it are unchanged, too (Log Matching, paper §5.3). If a request needs several store reads, this check is
   * repeated after each read.
   */
  private final GroupId group;
  private final LogView log;
  private final HostContext host;
  private final GroupExecutors executors;
  private final GroupMetrics metrics;
  private final EchoFilter echoes;
  private final Map<NodeId, SerialQueue> storeReads = new ConcurrentHashMap<>();

  AppendSender(GroupContext<?> context, EchoFilter echoes) {
    this.echoes = echoes;
    this.group = context.group();
    this.log = context.log();
    this.host = context.host();
    this.executors = context.executors();
    this.metrics = context.metrics();
  }

  void send(Append append, OutboundBatch outbox) {
    SerialQueue queue = storeReads.get(append.to());
    boolean isReading = queue != null && !queue.isIdle();
    if (append.prev().equals(append.last())) {
      sendEmpty(append, isReading, outbox);
      return;
    }
    if (metrics.isEnabled()) {
      int entries = (int) (append.last().index() - append.prev().index());
      metrics.report(to -> to.onAppendSent(append.to(), entries));
    }
    if (isReading) {
      addUnlessFull(queueFor(append.to()), append);
    } else if (append.prev().index() + 1 >= log.cache().firstIndex()) {
      sendCached(append, outbox);
    } else {
      addUnlessFull(queueFor(append.to()), append);
    }
  }

  /**
   * Sends an append without entries, after any appends whose entries are still being read from disk. If it overtook them, the
   * follower would reject it, and the leader would resend all entries in flight.
   */
  private void sendEmpty(Append append, boolean isReading, OutboundBatch outbox) {
    var request = append.request(append.prev(), List.of());
    if (!isReading) {
      outbox.add(append.to(), group, request);
    } else if (!queueFor(append.to()).isFull()) {
      queueFor(append.to()).add(() -> host.peerSender().send(append.to(), group, request));
    }
  }

  private SerialQueue queueFor(NodeId peer) {
    long requestsMax = 2L * host.config().inflightAppendsMax(); // with room for empty appends
    return storeReads.computeIfAbsent(peer, p -> new SerialQueue(executors::read, requestsMax));
  }

  private void addUnlessFull(SerialQueue queue, Append append) {
    if (!queue.isFull()) {
      executors.logReads().begin();
      queue.add(() -> sendFromStore(append));
    }
  }

  private void sendCached(Append append, OutboundBatch outbox) {
    long fromIndex = append.prev().index() + 1;
    long toIndex = append.last().index() + 1;
    List<Entry> entries = log.cache().read(fromIndex, toIndex, Long.MAX_VALUE);
    if (entries.isEmpty() && log.cache().firstIndex() > fromIndex) {
      // The entries were evicted after send() had checked the cache.
      addUnlessFull(queueFor(append.to()), append);
      return;
    }
    if (endsWith(entries, append.last())) {
      addSplit(append, entries, outbox);
    }
  }

  private static boolean endsWith(List<Entry> entries, EntryId last) {
    return !entries.isEmpty() && entries.get(entries.size() - 1).id().equals(last);
  }

  private void addSplit(Append append, List<Entry> entries, OutboundBatch outbox) {
    EntryId prev = append.prev();
    int from = 0;
    long partBytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      long entryBytes = entries.get(i).sizeBytes();
      if (i > from && partBytes + entryBytes > host.config().appendBytesMax()) {
        addPart(append, prev, entries.subList(from, i), outbox);
        prev = entries.get(i - 1).id();
        from = i;
        partBytes = 0;
      }
      partBytes += entryBytes;
    }
    addPart(append, prev, entries.subList(from, entries.size()), outbox);
  }

  private void addPart(Append append, EntryId prev, List<Entry> entries, OutboundBatch outbox) {
    outbox.add(append.to(), group, echoes.abridge(append.to(), append.request(prev, entries)));
  }

  private void sendFromStore(Append append) {
    try {
      EntryId prev = append.prev();
      long toIndex = append.last().index() + 1;
      while (prev.index() + 1 < toIndex && host.peerSender().isOpen()) {
        List<Entry> entries = log.read(prev.index() + 1, toIndex, host.config().appendBytesMax());
        if (entries.isEmpty() || !(endsWith(entries, append.last()) || log.holds(append.last()))) {
          return;
        }
        host.peerSender().send(append.to(), group, append.request(prev, entries));
        prev = entries.get(entries.size() - 1).id();
        executors.logReads().nextStep();
      }
    } catch (RuntimeException | Error e) {
      host.failStop().fail(host.names().of(group) + ": can't read the log", e);
    } finally {
      executors.logReads().end();
    }
  }
}
