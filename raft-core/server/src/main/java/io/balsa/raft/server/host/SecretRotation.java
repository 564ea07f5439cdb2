package io.balsa.raft.server.host;

import com.google.protobuf.ByteString;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Membership;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.SecretChanges;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Changes the cluster secret after the removal of a host, and lets this host follow the changes. The metadata records that a change
 * is due, so any later leader completes it. Runs on one lane.
 */
final class SecretRotation {
  /** The first version of the metadata group whose hosts keep the changes in their snapshots, and prove them. */
  private static final int FIRST_VERSION = 1;

  /** A leader sends its log to a removed member for up to two election timeouts. The new secret must come later. */
  private static final int PAUSE_ELECTIONS = 4;

  private static final int SALT_BYTES = 32;

  private final ServerContext server;
  private final ClusterSecrets secrets;
  private final RaftRuntime.Lane lane;
  private CompletableFuture<?> pending = CompletableFuture.completedFuture(null);

  /** What this host saw when it last found a change due, and since when it has seen this. */
  private record Due(long term, Membership members) {}

  private @Nullable Due due;
  private long dueSince;

  SecretRotation(ServerContext server, RaftRuntime.Lane lane) {
    this.server = server;
    this.secrets = server.transport().secrets();
    this.lane = lane;
  }

  /** Takes the next step. Called regularly, with this host's replica of the metadata group. */
  void advance(RaftNode<Boolean> node) {
    if (!pending.isDone()) {
      return;
    }
    // A change after this read fails the compare-and-set of the proposal.
    Metadata metadata = server.metadata().state();
    SecretChanges changes = server.metadata().secrets();
    if (!secrets.has(changes)) {
      // A replica that replays its log passes through outdated secrets.
      pending =
          node.query(ReadMode.LINEARIZABLE, server.metadata()::secrets)
              .thenAcceptAsync(secrets::adopt, lane);
    } else if (changes.getIsExposed() && hasWaited(metadata, node.status())) {
      pending = node.propose(Protobuf.encode(metadata.change().setSecrets(withNewSalt(changes))));
    }
  }

  /** Returns whether this host leads, and no removed host can receive its next entry. */
  private boolean hasWaited(Metadata metadata, NodeStatus status) {
    Membership members = status.membership();
    boolean isDue =
        status.isLeader()
            && status.committedMembership().version() >= FIRST_VERSION
            && members.members().stream()
                .allMatch(host -> metadata.hosts().containsKey(host.value()));
    Due seen = isDue ? new Due(status.term(), members) : null;
    long now = server.runtime().nanoTime();
    if (!Objects.equals(seen, due)) {
      due = seen;
      dueSince = now;
    }
    return isDue && now - dueSince >= server.electionTimeouts(PAUSE_ELECTIONS).toNanos();
  }

  private SecretChanges withNewSalt(SecretChanges changes) {
    byte[] salt = new byte[SALT_BYTES];
    server.runtime().secureRandom().nextBytes(salt);
    List<ByteString> former = changes.getSaltsList();
    int dropped = Math.max(0, former.size() + 1 - Transport.Inbound.LATER_SECRETS_MAX);
    return SecretChanges.newBuilder()
        .addAllSalts(former.subList(dropped, former.size()))
        .addSalts(ByteString.copyFrom(salt))
        .build();
  }
}
