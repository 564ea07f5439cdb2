package io.balsa.raft.spi;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import java.net.ConnectException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;

/**
 * Sends messages between hosts. Messages may be lost, delayed, duplicated and reordered, because Raft tolerates this.
 *
 * <p>Thread-safe. No method blocks except {@link #close}. {@link #send} never throws: it drops messages that it can't
 * send.
 */
public interface Transport extends AutoCloseable {

  /**
   * Starts to listen and to connect. Called once, before the first {@link #send}.
   *
   * @throws io.balsa.raft.model.InvalidConfigException if the transport can't listen, for example because the port is
   *     in use
   */
  void start(Inbound inbound);

  /**
   * Throws an {@link IllegalArgumentException} if this transport can't connect to the endpoint. Called before an
   * endpoint becomes part of a membership. By default, all endpoints are valid.
   */
  default void checkEndpoint(String endpoint) {}

  /**
   * Sets the endpoint of a peer, which replaces its previous address. Called when a group is opened and when its
   * membership changes. Also called for this host, but not for members without an endpoint. By default, endpoints are
   * ignored, and the transport knows only the peers that it was configured with.
   *
   * <p>The endpoint is outdated if this host has missed the peer's move, and the host can't catch up until its responses arrive. So a
   * transport whose peers can move should also try the address that a peer announces when it connects.
   */
  default void setEndpoint(NodeId peer, String endpoint) {}

  /**
   * Reports that the peer is a member of one of this host's groups, so that the transport stays connected to it. Called
   * when a group is opened and when a member is added, after {@link #setEndpoint}. By default, nothing happens.
   */
  default void retainPeer(NodeId peer) {}

  /**
   * Reports that the peer was removed from all groups of this host, so that the transport needn't stay connected to it.
   * By default, nothing happens.
   *
   * <p>The transport must still deliver messages in both directions if the peer is running. A removed node that restarts
   * asks the members whether it was removed, and a node may become a member again before this host knows it.
   */
  default void releasePeer(NodeId peer) {}

  /**
   * Accepts clients from now on, or replaces their handler. Until then, the transport refuses them.
   *
   * @throws InvalidConfigException if the transport can't serve clients, which is the default
   */
  default void serveClients(ClientHandler handler) {
    throw new InvalidConfigException(getClass().getName() + " can't serve clients");
  }

  /**
   * Returns the size of the largest message that this transport can send, if it has a limit. A host doesn't start with settings that
   * permit larger ones, because one entry that can't be sent would stop all commits of its group.
   */
  default OptionalInt messageBytesMax() {
    return OptionalInt.empty();
  }

  /** Returns the names of the nodes, which the host's log also uses. */
  @Internal
  default NodeNames names() {
    return NodeNames.IDS;
  }

  /**
   * Sends the messages with one flush, and those of one type in order. Heartbeats, votes and acknowledgements should overtake entries and
   * snapshots, or a full link delays reads. Called on any thread.
   */
  void send(NodeId to, List<GroupMessage> messages);

  /**
   * Schedules the task on an I/O thread, so that sending needs no extra wake-up. The task never blocks.
   *
   * @return false if the transport has no I/O thread; the task then never runs. If this method returns true, the task
   *     may still be discarded when the transport is closed.
   */
  default boolean execute(Runnable task) {
    return false;
  }

  /** Stops listening and closes all connections. {@link Inbound} isn't called after this method returns. */
  @Override
  void close();

  /** Creates both sides of one kind of transport, for a server and its clients. */
  interface Network {
    /**
     * Returns the network that the class path provides as a service: plain TCP on loopback addresses, with {@code balsa-transport-netty}.
     *
     * @throws InvalidConfigException if there is none
     */
    static Network byDefault() {
      return ServiceLoader.load(Network.class, Network.class.getClassLoader())
          .findFirst()
          .orElseThrow(() ->
              new InvalidConfigException(
                  "add the dependency balsa-transport-netty, or set a network"));
    }

    /** Returns a new transport for a host that others reach at this endpoint. It learns its peers by {@link #setEndpoint}. */
    Transport transport(NodeId self, String endpoint);

    /** Returns a new dialer. */
    Dialer dialer();

    /**
     * Returns this kind of network for a client with TLS. The files are in PEM format.
     *
     * @throws InvalidConfigException if a file is invalid, or the network has no TLS
     */
    default Network forClient(Path certificate, Path key, Path trustedAuthorities) {
      throw new InvalidConfigException(getClass().getName() + " has no TLS");
    }

    /**
     * Returns the {@link Client#name} that other hosts see of a server's dialer. The calls of that server to itself, which bypass
     * the network, have the same name.
     */
    default Optional<String> nameOf(NodeId self) {
      return Optional.empty();
    }

    /** Returns this kind of network for a client that has chosen plaintext for all addresses. */
    @Internal
    default Network forPlaintextClient() {
      return this;
    }
  }

  /**
   * What a transport has verified of a client's connection.
   *
   * @param certificate empty without TLS
   * @param name the common name (CN) in the certificate
   * @param isLocal whether the connection comes from this machine
   */
  record Client(Optional<X509Certificate> certificate, Optional<String> name, boolean isLocal) {
    /** A client of which nothing is known. */
    public static final Client UNKNOWN = new Client(Optional.empty(), Optional.empty(), false);
  }

  /** Answers the requests of clients, which aren't members and can't send Raft's messages. */
  @FunctionalInterface
  interface ClientHandler {
    /** The maximum size of a request and of a response. */
    int BYTES_MAX = 16 << 20;

    /** Returns the response, which must complete eventually. Called on the transport's threads; never blocks. */
    CompletableFuture<Bytes> handle(Client client, Bytes request);
  }

  /** The client's side of a transport, which connects to hosts on demand. Thread-safe; only {@link #checkEndpoint} may block. */
  interface Dialer extends AutoCloseable {
    /** Reports that the endpoint's machine has refused the connection. Unlike a timeout, this shows that no host runs there. */
    final class NoListenerException extends ConnectException {
      private static final long serialVersionUID = 1L;

      public NoListenerException(String message) {
        super(message);
      }
    }

    /**
     * Sends a request to the {@link ClientHandler} of a host, at most once.
     *
     * @return completes within the timeout, usually on an I/O thread. Fails with a {@link ConnectException} if
     *     the request never reaches the handler, and with another {@link java.io.IOException} if it may
     */
    CompletableFuture<Bytes> request(String endpoint, Bytes request, Duration timeout);

    /**
     * Throws an {@link IllegalArgumentException} if this dialer can't connect to the endpoint, or an {@link
     * InvalidConfigException} if its settings forbid that. By default, all endpoints are valid. Called at the start; may resolve names.
     */
    default void checkEndpoint(String endpoint) {}

    /** Fails the endpoint's requests and closes its connection, so that its name is resolved again. Doesn't block. */
    default void disconnect(String endpoint) {}

    /** Closes all connections. */
    @Override
    default void close() {}
  }

  /** Receives messages and events on the transport's threads. The methods never block. */
  interface Inbound {
    /** The maximum size of {@link #laterClusterSecrets}. */
    int LATER_SECRETS_MAX = 48;

    void onMessages(NodeId from, List<GroupMessage> messages);

    /**
     * Returns the current identity of this host. A transport with a handshake should refuse the hosts of
     * {@linkplain HostIdentity#areForeign other clusters} there, before it learns anything from them.
     */
    default HostIdentity identity() {
      return HostIdentity.NONE;
    }

    /**
     * Returns 32 random bytes that all hosts of the cluster share and that no client receives, or none before the bootstrap.
     * With them, a transport can recognize a host that its own data doesn't name (decision 85). Never log them.
     */
    default Bytes clusterSecret() {
      return Bytes.EMPTY;
    }

    /**
     * Returns up to {@link #LATER_SECRETS_MAX} secrets that have replaced {@link #clusterSecret} after removals of hosts, oldest first.
     * A stranger must know the last one. This host must show that it knows each, because the other side may have missed changes.
     */
    default List<Bytes> laterClusterSecrets() {
      return List.of();
    }

    /**
     * Reports that a connection to the peer was closed and that the peer refused a new one. The peer has probably
     * stopped, but may still be running.
     */
    void onPeerUnreachable(NodeId peer);

    /**
     * Reports a message that was discarded before any part of it was sent, for example because the connection was lost.
     * The host then knows that a forwarded command had no effect, and the application can propose it again. A transport
     * needn't report anything; only a {@link io.balsa.raft.message.Message.ProposeRequest} makes a difference.
     */
    default void onDiscarded(NodeId to, GroupMessage message) {}

    /**
     * Returns the messages for a node whose connection the transport refuses because it doesn't know the node. They tell
     * the node from which groups it was removed, if any. It's enough to send some of them at each attempt.
     */
    default List<GroupMessage> messagesToStranger(NodeId node) {
      return List.of();
    }
  }
}
