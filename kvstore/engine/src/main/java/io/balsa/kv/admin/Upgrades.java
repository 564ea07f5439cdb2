package io.balsa.kv.admin;

import com.google.protobuf.Empty;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.FinalizeUpgradeResponse;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallException;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.RejectReason;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finalizes an upgrade in two steps. First Raft raises the group's version, which admits new commands and stops old members. Then
 * a command raises the state's version, at which all members switch to the new formats. Thread-safe; never blocks.
 */
final class Upgrades {
  private static final Logger log = LoggerFactory.getLogger(Upgrades.class);

  private final MemberContext context;
  private final StatusCollector collector;

  /** Confined to the timers' lane. */
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);

  Upgrades(MemberContext context, StatusCollector collector) {
    this.context = context;
    this.collector = collector;
  }

  CompletableFuture<FinalizeUpgradeResponse> finalizeUpgrade(@Nullable Caller caller) {
    return context
        .router()
        .commandBarrier()
        .thenCompose(passed -> collector.collect())
        .thenCompose(status -> finalizeIfUniform(status, caller));
  }

  private CompletableFuture<FinalizeUpgradeResponse> finalizeIfUniform(
      ClusterStatusResponse status, @Nullable Caller caller) {
    context.requireRoot(caller); // Again, because the barrier may have revealed a change.
    int version = StoreVersion.supported();
    status.getMembersList().forEach(member -> requireVersion(member, version));
    return context
        .node()
        .finalizeUpgrade()
        .thenAccept(Upgrades::requireFinalized)
        .thenCompose(done ->
            raiseStateVersion(version)
                .exceptionally(failure -> {
                  throw unconfirmed(version, failure);
                }))
        .thenApply(done ->
            FinalizeUpgradeResponse.newBuilder()
                .setHeader(context.router().header(context.state().events().currentRevision()))
                .setPreviousVersion(status.getStoreVersion())
                .setStoreVersion(version)
                .build());
  }

  /**
   * Refuses the finalization unless the member reports that it supports the version. A member that doesn't answer may be in the
   * middle of a downgrade.
   */
  private static void requireVersion(MemberStatus member, int version) {
    String name =
        member.getMember().getName() + " (" + Long.toHexString(member.getMember().getID()) + ")";
    int supported = member.getDetails().getSupportedVersion();
    if (!member.hasDetails()) {
      throw refusal("the member " + name + " doesn't answer. Start it or remove it");
    } else if (supported != version) {
      throw refusal(
          "the member %s supports store version %d, but another one %d. Upgrade all older members; 'balsactl upgrade status' lists them"
              .formatted(name, supported, version));
    }
  }

  private static void requireFinalized(Outcome<Membership> outcome) {
    if (outcome instanceof Outcome.Unknown) {
      throw KvError.TIMEOUT.exception();
    } else if (outcome instanceof Outcome.Rejected<?> rejected
        && rejected.reason() != RejectReason.NOTHING_TO_CHANGE) {
      throw refusal(rejected.reason().explanation() + ". Try again");
    }
  }

  private static CallException refusal(String reason) {
    return new CallException(Code.FAILED_PRECONDITION, "balsa: nothing was finalized: " + reason);
  }

  /**
   * Returns the error for a failure to raise the state's version after Raft has raised the group's. The original error, such as
   * "too many requests", could suggest that nothing has happened.
   */
  private static CallException unconfirmed(int version, Throwable cause) {
    log.info(
        "the switch to the formats of store version {} isn't confirmed: {}",
        version,
        cause.toString());
    return new CallException(
        Code.UNAVAILABLE,
        "balsa: store version %d is finalized, and no member can go back. Repeat the call to confirm that its formats are in use"
            .formatted(version));
  }

  /**
   * On the leader, raises the state's version if it is below the group's. That is the case in a new cluster, and if a member has
   * failed between the two steps of a finalization. Called regularly.
   */
  void catchUp() {
    NodeStatus status = context.node().status();
    int version = StoreVersion.of(status.committedMembership());
    if (status.isLeader() && proposal.isDone() && version > context.state().applied().version()) {
      log.info("the cluster has finalized store version {}; switching to its formats", version);
      proposal = raiseStateVersion(version);
    }
  }

  private CompletableFuture<?> raiseStateVersion(int version) {
    return context
        .router()
        .propose(KvCommand.newBuilder().setVersion(version).setUpgrade(Empty.getDefaultInstance()));
  }
}
