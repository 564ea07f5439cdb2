package io.balsa.kv.admin;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.LogLevelRequest;
import io.balsa.kv.proto.admin.LogLevelResponse;
import io.balsa.kv.proto.admin.MemberLogLevel;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.rpc.CallException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Shows and overrides the log levels of members. It uses the peer connections instead of the Raft log, because a detailed log is
 * needed most when there is no quorum. Handlers don't block.
 */
public final class LogLevelService implements Feature {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final MemberContext context;
  private final PeerCalls peers;
  private final Optional<LogLevelOverride> override;

  /** @param log empty if this member doesn't own the configuration of the log */
  public LogLevelService(MemberContext context, PeerCalls peers, Optional<LogControl> log) {
    this.context = context;
    this.peers = peers;
    this.override =
        log.map(own -> new LogLevelOverride(own, context.timers(), context.runtime()::nanoTime));
  }

  @Override
  public void serve(Handlers handlers) {
    handlers.unary(Rpc.LOG_LEVEL, this::askMembers);
  }

  @Override
  public void start() {
    peers.serve(PeerMethod.LOG_LEVEL, this::applyLocally);
  }

  private CompletableFuture<LogLevelResponse> askMembers(LogLevelRequest request, Call call) {
    LogLevelOverride.check(request);
    List<CompletableFuture<MemberLogLevel>> answers =
        context.members().members().stream()
            .filter(member ->
                request.getMember().isEmpty()
                    || request.getMember().equals(MemberId.nameOf(member)))
            .sorted(Comparator.comparing(MemberId::nameOf))
            .map(member -> ask(member, request, call.caller()))
            .toList();
    if (answers.isEmpty()) {
      throw new CallException(
          Code.NOT_FOUND, "balsa: no member has this name; see 'balsactl member list'");
    }
    LogLevelResponse.Builder response =
        LogLevelResponse.newBuilder()
            .setHeader(context.router().header(context.state().events().currentRevision()));
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenApply(done ->
            response.addAllMembers(answers.stream().map(CompletableFuture::join).toList()).build());
  }

  private CompletableFuture<MemberLogLevel> ask(
      Member member, LogLevelRequest request, @Nullable Caller caller) {
    MemberId id = new MemberId(member.getID());
    CompletableFuture<MemberLogLevel> answer =
        id.equals(context.self())
            ? applyLocally(request, caller)
            : peers.call(id.toNodeId(), PeerMethod.LOG_LEVEL, request, caller, TIMEOUT);
    return answer
        .exceptionally(failure ->
            MemberLogLevel.newBuilder()
                .setError(String.valueOf(KvException.unwrap(failure).getMessage()))
                .build())
        .thenApply(level -> level.toBuilder().setName(MemberId.nameOf(member)).build());
  }

  private CompletableFuture<MemberLogLevel> applyLocally(
      LogLevelRequest request, @Nullable Caller caller) {
    try {
      context.requireRoot(caller);
      return CompletableFuture.completedFuture(
          override.orElseThrow(LogLevelService::notOwned).apply(request));
    } catch (RuntimeException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
  }

  private static CallException notOwned() {
    return new CallException(
        Code.FAILED_PRECONDITION,
        "its application or logback.configurationFile configures the log: change the level there");
  }
}
