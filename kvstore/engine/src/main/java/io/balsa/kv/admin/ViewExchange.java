package io.balsa.kv.admin;

import com.google.protobuf.Empty;
import com.google.protobuf.UInt64Value;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.request.DiagnosticLane;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.rpc.CallException;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Fetches any member's view of the cluster (its {@link MemberDetails}) within {@link #TIMEOUT}, and serves this member's view.
 * Thread-safe; never blocks.
 */
final class ViewExchange {
  /**
   * The deadline for fetching a member's details. It is long enough for a member that is starved of CPU time, and shorter than
   * the usual timeouts of clients and scrapes.
   */
  static final Duration TIMEOUT = Duration.ofSeconds(3);

  /**
   * How long to wait for a member's direct answer before also asking it through the other members. Also limits the wait for this
   * member's disk.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private static final Duration RELAY_TIMEOUT = TIMEOUT.minus(PATIENCE);

  private final MemberContext context;
  private final PeerCalls peers;
  private final MemberReport report;
  private final DiagnosticLane fromMemory;
  private final DiagnosticLane fromDisk;

  /** Runs the timers of the deadlines. It has no other tasks, so that a task that waits for a hung disk can't delay a deadline. */
  private final Lane deadlines;

  ViewExchange(MemberContext context, PeerCalls peers, MemberReport report) {
    this.context = context;
    this.peers = peers;
    this.report = report;
    this.fromMemory = new DiagnosticLane(context.runtime(), "kv-status");
    this.fromDisk = new DiagnosticLane(context.runtime(), "kv-status-disk");
    this.deadlines = context.runtime().lane("kv-status-timer");
  }

  void start() {
    peers.serve(PeerMethod.DETAILS, (request, caller) -> own());
    peers.serve(
        PeerMethod.RELAY_DETAILS,
        (target, caller) -> direct(new MemberId(target.getValue()), RELAY_TIMEOUT));
  }

  /**
   * Fetches a member's details, directly or else through the other members. If no route works, the future fails with the error of
   * the direct one.
   */
  CompletableFuture<MemberDetails> viewOf(MemberId member) {
    if (member.equals(context.self())) {
      return within(TIMEOUT, own());
    }
    CompletableFuture<MemberDetails> view = new CompletableFuture<>();
    CompletableFuture<Void> direct = direct(member, TIMEOUT).thenAccept(view::complete);
    var _ =
        within(PATIENCE, direct.copy())
            .exceptionallyCompose(failure -> relay(member, view))
            .exceptionally(failure -> null)
            .thenCompose(relayed -> direct)
            .whenComplete((done, failure) -> {
              if (failure != null) {
                view.completeExceptionally(failure);
              }
            });
    return view;
  }

  /**
   * Asks all other members to fetch the target's details; the first answer completes {@code view}. The returned future completes
   * when all attempts have ended.
   */
  private CompletableFuture<Void> relay(MemberId target, CompletableFuture<MemberDetails> view) {
    UInt64Value request = UInt64Value.of(target.value());
    return CompletableFuture.allOf(
        context.members().members().stream()
            .map(member -> new MemberId(member.getID()))
            .filter(via -> !via.equals(target) && !via.equals(context.self()))
            .map(via ->
                peers
                    .call(via.toNodeId(), PeerMethod.RELAY_DETAILS, request, null, RELAY_TIMEOUT)
                    .thenAccept(view::complete))
            .toArray(CompletableFuture[]::new));
  }

  private CompletableFuture<MemberDetails> direct(MemberId member, Duration timeout) {
    return peers.call(
        member.toNodeId(), PeerMethod.DETAILS, Empty.getDefaultInstance(), null, timeout);
  }

  /** Returns this member's details. If its disk hangs, they lack the part that has to be read from the disk. */
  private CompletableFuture<MemberDetails> own() {
    return within(PATIENCE, fromDisk.run(report::storedDetails))
        .exceptionally(failure -> MemberDetails.getDefaultInstance())
        .thenCompose(
            stored -> fromMemory.run(() -> report.details().toBuilder().mergeFrom(stored).build()));
  }

  private <T> CompletableFuture<T> within(Duration limit, CompletableFuture<T> work) {
    var timer =
        deadlines.schedule(
            limit,
            () ->
                work.completeExceptionally(
                    new CallException(
                        Code.UNAVAILABLE, "no answer within " + limit.toSeconds() + " s")));
    return work.whenComplete((result, failure) -> timer.cancel());
  }
}
