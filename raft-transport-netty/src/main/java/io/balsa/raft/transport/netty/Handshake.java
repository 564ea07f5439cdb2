package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.wire.Frame;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.MessageCodec;
import io.balsa.raft.transport.netty.wire.PayloadBytes;
import io.balsa.raft.transport.netty.wire.WireFormatException;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import io.balsa.raft.transport.netty.wire.proto.HelloAnswer;
import io.balsa.raft.transport.netty.wire.proto.Question;
import io.balsa.raft.transport.netty.wire.proto.QuestionAnswer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The handshake in which two hosts verify each other's identity before they exchange messages. Immutable and thread-safe.
 *
 * <pre>
 *   opener                                    acceptor
 *     │ Hello: versions, cluster, sender, receiver│
 *     ├──────────────────────────────────────────►│ check: if refused, answer and close
 *     │ HelloAnswer: version, cluster, refusal,   │
 *     │              endpoints of members         │
 *     │◄──────────────────────────────────────────┤
 *     │ check: if wrong, close                    │
 *     ├─ messages or requests, pings ────────────►│
 *     │◄──────────────────────── responses, pings ┤
 * </pre>
 *
 * <p>The handshake matters when addresses are reassigned: a container that gets the address of another cluster's member
 * must not take part in that cluster's elections.
 *
 * @param clusterId the configured id
 * @param cluster returns the current {@link HostIdentity#cluster}
 */
record Handshake(NodeId self, long clusterId, LongSupplier cluster) {
  static final int MAGIC = 0x42414C53; // "BALS"

  /** The maximum size of a frame's body until the handshake is complete, except for {@link HelloAnswer}. */
  static final int BODY_BYTES_MAX = 1024;

  static final int ANSWER_BYTES_MAX = BODY_BYTES_MAX + MemberEndpoints.BYTES_MAX;

  /** The maximum size of the endpoint in a hello, which is enough for the longest host name. */
  private static final int ENDPOINT_BYTES_MAX = 300;

  private static final int REFUSAL_TEXT_MAX = 500;

  /** The node that opened a connection, and the connection's purpose. */
  record Caller(NodeId node, ConnectionPurpose purpose) {}

  /** @param endpoint this host's endpoint, or "" if it is unknown */
  Hello hello(NodeId receiver, ConnectionPurpose purpose, String endpoint) {
    return helloTo(clusterId)
        .setCluster(cluster.getAsLong())
        .setSender(self.value())
        .setReceiver(receiver.value())
        .setPurpose(purpose.code())
        .setEndpoint(shortened(endpoint))
        .build();
  }

  static Hello.Builder helloTo(long clusterId) {
    return Hello.newBuilder()
        .setMagic(MAGIC)
        .setProtocolVersion(ProtocolVersions.supported().newest())
        .setOldestProtocolVersion(ProtocolVersions.supported().oldest())
        .setClusterId(clusterId);
  }

  /** Returns the first addresses of an endpoint, as many as fit into a hello. */
  private static String shortened(String endpoint) {
    return endpoint.getBytes(StandardCharsets.UTF_8).length <= ENDPOINT_BYTES_MAX
        ? endpoint
        : shortened(endpoint.substring(0, Math.max(0, endpoint.lastIndexOf(','))));
  }

  /** Returns the response that accepts a connection, with the {@code endpoints} of members. */
  HelloAnswer accept(Hello hello, Map<String, String> endpoints) {
    return answer().setProtocolVersion(versionOf(hello)).putAllEndpoints(endpoints).build();
  }

  /** Returns the protocol version of the connection that begins with an accepted hello. */
  static int versionOf(Hello hello) {
    return ProtocolVersions.supported().negotiate(offerIn(hello)).orElseThrow();
  }

  private static ProtocolVersions offerIn(Hello hello) {
    return new ProtocolVersions(hello.getOldestProtocolVersion(), hello.getProtocolVersion());
  }

  private static Optional<HandshakeRefusal> checkVersions(ProtocolVersions offer) {
    return ProtocolVersions.supported().negotiate(offer).isPresent()
        ? Optional.empty()
        : refused(
            HandshakeRefusal.Reason.UNSUPPORTED_VERSION,
            "protocol " + offer,
            ProtocolVersions.supported() + ". Upgrade the older side");
  }

  /** Returns the response that refuses a connection, with {@code messages} for a node that was removed. */
  HelloAnswer refuse(HandshakeRefusal refusal, List<GroupMessage> messages) {
    return answer()
        .setRefusal(refusal.reason().code())
        .setRefusalText(refusal.text())
        .setMessages(MessageCodec.encode(messages, MemberEndpoints.BYTES_MAX))
        .build();
  }

  /** Returns the messages of a refusal. Ignores those from another cluster or from an unexpected host. */
  List<GroupMessage> messagesIn(HelloAnswer refusal, NodeId expected) throws WireFormatException {
    boolean isFromPeer =
        refusal.getClusterId() == clusterId && refusal.getAnswerer().equals(expected.value());
    return isFromPeer ? MessageCodec.decode(refusal.getMessages()) : List.of();
  }

  private HelloAnswer.Builder answer() {
    return HelloAnswer.newBuilder()
        .setMagic(MAGIC)
        .setClusterId(clusterId)
        .setAnswerer(self.value());
  }

  static Question question(Bytes question) {
    return Question.newBuilder()
        .setMagic(MAGIC)
        .setProtocolVersion(ProtocolVersions.supported().newest())
        .setOldestProtocolVersion(ProtocolVersions.supported().oldest())
        .setQuestion(PayloadBytes.toWire(question))
        .build();
  }

  static QuestionAnswer answer(Bytes answer) {
    return QuestionAnswer.newBuilder()
        .setMagic(MAGIC)
        .setAnswer(PayloadBytes.toWire(answer))
        .build();
  }

  static QuestionAnswer failedAnswer(String why) {
    return QuestionAnswer.newBuilder().setMagic(MAGIC).setFailure(printable(why)).build();
  }

  static Bytes readQuestion(Frame frame) throws WireFormatException {
    Question question = frame.parse(FrameType.QUESTION, Question.parser());
    requireMagic(question.getMagic());
    Optional<HandshakeRefusal> refusal =
        checkVersions(
            new ProtocolVersions(
                question.getOldestProtocolVersion(), question.getProtocolVersion()));
    if (refusal.isPresent()) {
      throw new WireFormatException("a query has " + refusal.get().text());
    }
    return PayloadBytes.fromWire(question.getQuestion());
  }

  /** @throws WireFormatException if the frame isn't a valid answer, or if the answer reports a failure */
  static Bytes readQueryAnswer(Frame frame) throws WireFormatException {
    QuestionAnswer answer = frame.parse(FrameType.QUESTION_ANSWER, QuestionAnswer.parser());
    requireMagic(answer.getMagic());
    return switch (answer.getResultCase()) {
      case ANSWER -> PayloadBytes.fromWire(answer.getAnswer());
      case FAILURE -> throw new WireFormatException("no answer: " + printable(answer.getFailure()));
      case RESULT_NOT_SET -> throw new WireFormatException("an answer without content");
    };
  }

  static Hello readHello(Frame frame) throws WireFormatException {
    Hello hello = frame.parse(FrameType.HELLO, Hello.parser());
    requireMagic(hello.getMagic());
    return hello;
  }

  static HelloAnswer readAnswer(Frame frame) throws WireFormatException {
    HelloAnswer answer = frame.parse(FrameType.HELLO_ANSWER, HelloAnswer.parser());
    requireMagic(answer.getMagic());
    return answer;
  }

  /**
   * Returns the node that sent the hello, and the purpose of the connection. Call {@link #checkHello} first, because
   * the fields of a hello may have a different meaning in another protocol version.
   */
  static Caller caller(Hello hello) throws WireFormatException {
    return new Caller(nodeId(hello.getSender()), ConnectionPurpose.ofCode(hello.getPurpose()));
  }

  /** Returns empty if the hello's sender is admitted. {@code removed} tests if a node was removed from the cluster. */
  Optional<HandshakeRefusal> checkHello(
      Hello hello, Predicate<NodeId> known, Predicate<NodeId> removed) throws WireFormatException {
    Optional<HandshakeRefusal> foreign = checkCluster(hello);
    if (foreign.isPresent()) {
      return foreign;
    }
    NodeId receiver = nodeId(hello.getReceiver());
    if (!receiver.equals(self)) {
      return refused(
          HandshakeRefusal.Reason.WRONG_RECEIVER, "a connection to " + receiver, self.value());
    }
    NodeId sender = nodeId(hello.getSender());
    if (known.test(sender)) {
      return Optional.empty();
    }
    return Optional.of(
        removed.test(sender)
            ? new HandshakeRefusal(
                HandshakeRefusal.Reason.REMOVED, sender + " was removed from the cluster")
            : new HandshakeRefusal(
                HandshakeRefusal.Reason.UNKNOWN_SENDER,
                sender
                    + " isn't a member, as far as "
                    + self
                    + " knows. If it is new, add it; if it was removed, stop it"));
  }

  /** Describes a hello that names a cluster to which this host doesn't belong. */
  Optional<UnknownPeerHandler.ForeignCall> foreignCall(Hello hello) throws WireFormatException {
    boolean isForeign =
        hello.getClusterId() != clusterId
            || (hello.getCluster() != HostIdentity.NO_CLUSTER
                && hello.getCluster() != cluster.getAsLong());
    return isForeign && checkVersions(offerIn(hello)).isEmpty()
        ? Optional.of(
            new UnknownPeerHandler.ForeignCall(
                nodeId(hello.getSender()),
                nodeId(hello.getReceiver()),
                hello.getClusterId(),
                hello.getCluster(),
                hello.getEndpoint()))
        : Optional.empty();
  }

  /** Returns empty if the hello offers a supported protocol version, and has the cluster id of this host. */
  Optional<HandshakeRefusal> checkCluster(Hello hello) {
    Optional<HandshakeRefusal> unsupported = checkVersions(offerIn(hello));
    if (unsupported.isPresent()) {
      return unsupported;
    }
    if (hello.getClusterId() != clusterId) {
      return refused(
          HandshakeRefusal.Reason.WRONG_CLUSTER,
          "cluster ID mismatch: " + Long.toHexString(hello.getClusterId()),
          Long.toHexString(clusterId));
    }
    long own = cluster.getAsLong();
    if (HostIdentity.areForeign(hello.getCluster(), own)) {
      return refused(
          HandshakeRefusal.Reason.FOREIGN_DIRECTORY,
          "a directory of cluster " + HostIdentity.format(hello.getCluster()),
          HostIdentity.format(own));
    }
    return Optional.empty();
  }

  /** Checks the response to this host's hello. Returns empty if the expected host has accepted the connection. */
  Optional<HandshakeRefusal> checkAnswer(HelloAnswer answer, NodeId expected)
      throws WireFormatException {
    if (answer.getRefusal() != 0) {
      HandshakeRefusal.Reason reason = HandshakeRefusal.Reason.ofCode(answer.getRefusal());
      return Optional.of(new HandshakeRefusal(reason, printable(answer.getRefusalText())));
    }
    if (!ProtocolVersions.supported().contains(answer.getProtocolVersion())
        || answer.getClusterId() != clusterId) {
      throw new WireFormatException(
          "the peer accepted the connection despite a different protocol version or cluster id");
    }
    NodeId answerer = nodeId(answer.getAnswerer());
    return answerer.equals(expected)
        ? Optional.empty()
        : refused(
            HandshakeRefusal.Reason.WRONG_RECEIVER, "an answer from " + answerer, expected.value());
  }

  private static Optional<HandshakeRefusal> refused(
      HandshakeRefusal.Reason reason, String got, String wanted) {
    return Optional.of(new HandshakeRefusal(reason, got + " instead of " + wanted));
  }

  private static void requireMagic(int magic) throws WireFormatException {
    if (magic != MAGIC) {
      throw new WireFormatException("wrong magic number " + Integer.toHexString(magic));
    }
  }

  private static NodeId nodeId(String value) throws WireFormatException {
    try {
      return NodeId.of(value);
    } catch (IllegalArgumentException e) {
      throw new WireFormatException("an invalid node id of length " + value.length(), e);
    }
  }

  /** Makes text from an unverified host safe for the log: one line of limited length. */
  static String printable(String text) {
    String line = text.replaceAll("[^\\x20-\\x7e]", "?");
    return line.substring(0, Math.min(line.length(), REFUSAL_TEXT_MAX));
  }
}
