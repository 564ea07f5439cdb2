package io.balsa.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.contract.RecordingInbound.Received;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The contract of every {@link Transport}. Extend this class and implement {@link #transport} to test a transport. */
public abstract class TransportContract {
  protected static final NodeId A = NodeId.of("a");
  protected static final NodeId B = NodeId.of("b");
  protected static final NodeId C = NodeId.of("c");
  protected static final NodeId STRANGER = NodeId.of("stranger");

  private static final long DEADLINE_SECONDS = 20;
  private static final long PROBE_INTERVAL_MILLIS = 20;

  /**
   * The group id of the probe messages that {@link #connect} sends. Tests use this id to ignore the probe messages.
   */
  private static final GroupId PROBES = GroupId.of(Long.MAX_VALUE);

  private final List<Transport> opened = new ArrayList<>();
  private long nextProbe;

  /**
   * Returns a transport for {@link #A}, {@link #B} or {@link #C} that hasn't been started and knows the addresses of
   * the other two nodes. A test may close a node's transport and then request a new one for the same node. The new
   * transport must be reachable at the same address.
   */
  protected abstract Transport transport(NodeId self) throws Exception;

  /** Returns the size of a payload that fits into a single message. */
  protected int bigPayloadBytes() {
    return 4 << 20;
  }

  @AfterEach
  void closeAll() {
    opened.forEach(Transport::close);
  }

  @Test
  void messagesOfOneSenderArriveInOrder() throws Exception {
    Transport a = start(A, new RecordingInbound());
    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);

    List<GroupMessage> sent = new ArrayList<>();
    for (int batch = 0; batch < 200; batch++) {
      List<GroupMessage> messages = numbered(sent.size(), 1 + batch % 7);
      a.send(B, messages);
      sent.addAll(messages);
    }

    receivedByB.awaitCount(notProbe(), sent.size());
    assertThat(messages(receivedByB)).isEqualTo(sent);
  }

  @Test
  void everyKindOfMessageArrivesUnchanged() throws Exception {
    Transport a = start(A, new RecordingInbound());
    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);

    List<GroupMessage> sent = new RandomMessages(1).oneOfEach();
    a.send(B, sent);

    // Snapshot chunks may use a separate connection, so their order relative to other messages is
    // undefined.
    receivedByB.awaitCount(notProbe(), sent.size());
    assertThat(messages(receivedByB)).containsExactlyInAnyOrderElementsOf(sent);
  }

  @Test
  void largeMessageArrivesUnchanged() throws Exception {
    Transport a = start(A, new RecordingInbound());
    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);

    byte[] payload = new byte[bigPayloadBytes()];
    new Random(7).nextBytes(payload);
    List<Entry> entries = List.of(Entry.command(new EntryId(1, 1), Bytes.wrap(payload)));
    GroupMessage big =
        new GroupMessage(
            GroupId.DEFAULT,
            new Message.AppendRequest(1, EntryId.ZERO, 0, entries, 0),
            HostIdentity.NONE);
    a.send(B, List.of(big));

    receivedByB.awaitCount(notProbe(), 1);
    assertThat(messages(receivedByB).get(0).equals(big)).isTrue();
  }

  @Test
  void receiverIdentifiesSenders() throws Exception {
    Transport a = start(A, new RecordingInbound());
    Transport c = start(C, new RecordingInbound());
    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);
    connect(c, B, receivedByB);

    a.send(B, numbered(0, 100));
    c.send(B, numbered(1000, 100));

    receivedByB.awaitCount(notProbe(), 200);
    for (Received received : receivedByB.received()) {
      if (notProbe().test(received)) {
        NodeId sender = received.message().message().term() < 1000 ? A : C;
        assertThat(received.from()).isEqualTo(sender);
      }
    }
  }

  @Test
  void concurrentSendersKeepTheirOrder() throws Exception {
    Transport a = start(A, new RecordingInbound());
    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);

    List<Thread> senders = new ArrayList<>();
    for (int group = 0; group < 4; group++) {
      GroupId id = GroupId.of(group);
      Runnable sending =
          () -> {
            for (int i = 0; i < 500; i++) {
              a.send(
                  B,
                  List.of(new GroupMessage(id, new Message.TimeoutNow(i, 0), HostIdentity.NONE)));
            }
          };
      senders.add(new Thread(sending, "sender-" + group));
    }
    senders.forEach(Thread::start);
    receivedByB.awaitCount(notProbe(), 4 * 500);

    for (int group = 0; group < 4; group++) {
      GroupId id = GroupId.of(group);
      List<Long> terms =
          messages(receivedByB).stream()
              .filter(m -> m.group().equals(id))
              .map(m -> m.message().term())
              .toList();
      assertThat(terms).hasSize(500).isSorted();
    }
  }

  @Test
  void sendingToUnreachablePeerHasNoEffect() throws Exception {
    Transport a = start(A, new RecordingInbound());
    a.send(STRANGER, numbered(0, 10));
    a.send(C, numbered(0, 10));
    a.send(A, numbered(0, 10));
    a.send(B, List.of());

    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);
  }

  @Test
  void sendingBeforeStartOrAfterCloseHasNoEffect() throws Exception {
    Transport a = transport(A);
    a.send(B, numbered(0, 10));
    a.close();
    a.send(B, numbered(0, 10));
  }

  @Test
  void restartedReceiverGetsMessagesAgain() throws Exception {
    RecordingInbound receivedByA = new RecordingInbound();
    Transport a = start(A, receivedByA);
    RecordingInbound firstInbound = new RecordingInbound();
    Transport b = start(B, firstInbound);
    connect(a, B, firstInbound);
    connect(b, A, receivedByA);
    b.close();
    a.send(B, numbered(0, 10));

    RecordingInbound secondInbound = new RecordingInbound();
    Transport again = start(B, secondInbound);
    connect(a, B, secondInbound);
    connect(again, A, receivedByA);
  }

  @Test
  void eachLossOfPeerIsReportedOnce() throws Exception {
    RecordingInbound receivedByA = new RecordingInbound();
    Transport a = start(A, receivedByA);
    for (int start = 1; start <= 2; start++) {
      RecordingInbound receivedByB = new RecordingInbound();
      Transport b = start(B, receivedByB);
      connect(a, B, receivedByB);
      assertThat(receivedByA.unreachable()).hasSize(start - 1);

      b.close();
      receivedByA.awaitUnreachable(B, start);
    }
    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);
    assertThat(receivedByA.unreachable()).containsExactly(B, B);
  }

  @Test
  void peerThatWasNeverConnectedIsNotReportedAsLost() throws Exception {
    RecordingInbound receivedByA = new RecordingInbound();
    Transport a = start(A, receivedByA);
    a.send(C, numbered(0, 10));

    RecordingInbound receivedByB = new RecordingInbound();
    start(B, receivedByB);
    connect(a, B, receivedByB);
    assertThat(receivedByA.unreachable()).isEmpty();
  }

  @Test
  void nothingIsDeliveredAfterClose() throws Exception {
    Transport a = start(A, new RecordingInbound());
    RecordingInbound firstInbound = new RecordingInbound();
    Transport b = start(B, firstInbound);
    connect(a, B, firstInbound);
    a.send(B, numbered(0, 5000));

    b.close();
    int received = firstInbound.received().size();
    b.close();
    a.send(B, numbered(0, 5000));

    // By the time that a new transport at the same address receives messages, any late messages to
    // the closed transport would have arrived, too.
    RecordingInbound secondInbound = new RecordingInbound();
    start(B, secondInbound);
    connect(a, B, secondInbound);
    assertThat(firstInbound.received()).hasSize(received);
  }

  @Test
  void startFailsIfAddressIsInUse() throws Exception {
    start(A, new RecordingInbound());
    Transport second = open(A);
    assertThatThrownBy(() -> second.start(new RecordingInbound()))
        .isInstanceOf(InvalidConfigException.class);
  }

  /**
   * Sends probe messages until one arrives. The first ones may be lost, because a transport doesn't guarantee delivery.
   */
  @Internal
  protected final void connect(Transport from, NodeId to, RecordingInbound received)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
    long first = nextProbe;
    Predicate<Received> isProbe =
        probe ->
            probe.message().group().equals(PROBES) && probe.message().message().term() >= first;
    while (System.nanoTime() < deadline) {
      from.send(
          to,
          List.of(
              new GroupMessage(PROBES, new Message.TimeoutNow(nextProbe++, 0), HostIdentity.NONE)));
      if (received.awaitMessage(isProbe, PROBE_INTERVAL_MILLIS)) {
        return;
      }
    }
    throw new AssertionError("no message reached " + to + " within " + DEADLINE_SECONDS + " s");
  }

  @Internal
  protected final Transport start(NodeId self, RecordingInbound inbound) throws Exception {
    Transport transport = open(self);
    transport.start(inbound);
    return transport;
  }

  private Transport open(NodeId self) throws Exception {
    Transport transport = transport(self);
    opened.add(transport);
    return transport;
  }

  protected static Predicate<Received> notProbe() {
    return received -> !received.message().group().equals(PROBES);
  }

  @Internal
  protected static List<GroupMessage> messages(RecordingInbound received) {
    return received.received().stream().filter(notProbe()).map(Received::message).toList();
  }

  /** Returns {@code count} messages with consecutive terms, starting at {@code first}. */
  protected static List<GroupMessage> numbered(int first, int count) {
    List<GroupMessage> messages = new ArrayList<>();
    for (int i = first; i < first + count; i++) {
      messages.add(
          new GroupMessage(GroupId.DEFAULT, new Message.TimeoutNow(i, 0), HostIdentity.NONE));
    }
    return messages;
  }
}
