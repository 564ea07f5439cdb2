package io.balsa.kv.quota;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.proto.admin.ListLimitsResponse;
import io.balsa.kv.proto.admin.PrefixQuota;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.admin.SetLimitResponse;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.state.rows.LimitTable;
import java.util.concurrent.CompletableFuture;

/** Sets and lists rate limits and quotas. Handlers don't block. */
public final class LimitService implements Feature {
  private static final long CALLS_PER_SECOND_MAX = 10_000_000;

  private final MemberContext context;
  private final PrefixQuotas quotas;

  public LimitService(MemberContext context, PrefixQuotas quotas) {
    this.context = context;
    this.quotas = quotas;
  }

  @Override
  public void serve(Handlers handlers) {
    handlers.unary(Rpc.SET_LIMIT, this::set);
    handlers.unary(
        Rpc.LIST_LIMITS,
        (request, call) -> context.router().readBarrier().thenApply(passed -> list()));
  }

  private CompletableFuture<SetLimitResponse> set(SetLimitRequest request, Call call) {
    require(
        !request.getRate().getClient().isEmpty() || !request.getQuota().getPrefix().isEmpty(),
        "name a client or a prefix");
    if (request.hasRate() && !request.getRemove()) {
      check(request.getRate());
    } else if (!request.getRemove()) {
      check(request.getQuota());
    }
    return context
        .router()
        .propose(
            call.command().setSetLimit(request),
            result -> {
              SetLimitResponse done = CommandResults.of(result, SetLimitResponse.class);
              return done.toBuilder()
                  .setHeader(context.router().header(done.getHeader().getRevision()))
                  .build();
            });
  }

  private static void check(RateLimit rate) {
    long calls = rate.getCallsPerSecond();
    require(
        rate.hasCallsPerSecond() && calls >= LimitTable.UNLIMITED && calls <= CALLS_PER_SECOND_MAX,
        "a rate limit must be 0 to " + CALLS_PER_SECOND_MAX + " calls per second, or unlimited");
    if (rate.getClient().equals(LimitTable.OTHER_CLIENTS)) {
      require(calls != LimitTable.BLOCKED, "this would block all clients: name the one to block");
    } else {
      require(
          !rate.getClient().endsWith("*"),
          "a name has no wildcards: name one client, or * alone for all others");
    }
  }

  private static void check(PrefixQuota quota) {
    require(quota.getBytes() > 0, "a quota must be at least one byte");
    require(
        !quota.getPrefix().endsWith(ByteString.copyFromUtf8("*")),
        "a prefix has no wildcards: omit the *");
  }

  private static void require(boolean condition, String remedy) {
    if (!condition) {
      throw new CallException(Code.INVALID_ARGUMENT, "balsa: " + remedy);
    }
  }

  private ListLimitsResponse list() {
    LimitsRow limits = context.state().limits().row();
    ListLimitsResponse.Builder response =
        ListLimitsResponse.newBuilder()
            .setHeader(context.router().header(context.state().events().currentRevision()))
            .addAllRates(limits.getRatesList());
    for (PrefixQuota quota : limits.getQuotasList()) {
      response
          .addQuotasBuilder()
          .setQuota(quota)
          .setMeasuring(!quotas.isMeasured(quota.getPrefix()))
          .setUsedBytes(quotas.usedBytes(quota.getPrefix()));
    }
    return response.build();
  }
}
