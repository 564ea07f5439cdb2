package io.balsa.kv.quota;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.rpc.CheckingListener;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientRejections;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rejects the calls that exceed the rate limit of their client. Must run after authentication. Thread-safe. */
public final class RateLimiter implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(RateLimiter.class);

  /**
   * The calls that read or write keys. A client over its limit must still be able to renew and release its leases and
   * locks, and an operator must be able to maintain the cluster. Watches are limited by their memory.
   */
  private static final Set<String> LIMITED_METHODS =
      Set.of(
          "etcdserverpb.KV/Range",
          "etcdserverpb.KV/RangeStream",
          "etcdserverpb.KV/Put",
          "etcdserverpb.KV/DeleteRange",
          "etcdserverpb.KV/Txn",
          "etcdserverpb.Lease/LeaseGrant",
          "v3lockpb.Lock/Lock",
          "v3electionpb.Election/Campaign",
          "v3electionpb.Election/Proclaim",
          "v3electionpb.Election/Leader",
          "balsa.kv.Admin/ListKeys",
          "balsa.kv.Admin/KeyHistory");

  private final Map<String, Long> callsPerSecond;
  private final long otherClients;
  private final ClientRejections rejections;
  private final TokenBuckets buckets = new TokenBuckets();

  /** The log lines of each name with a limit of its own, and of all other clients together. */
  private final Map<String, LogLimiter> lines = new ConcurrentHashMap<>();

  public RateLimiter(QuotaSettings settings, ClientRejections rejections) {
    this.callsPerSecond = settings.callsPerSecond();
    this.otherClients =
        callsPerSecond.getOrDefault(QuotaSettings.OTHER_CLIENTS, QuotaSettings.UNLIMITED);
    this.rejections = rejections;
    new TreeMap<>(callsPerSecond).forEach(RateLimiter::logLimit);
  }

  private static void logLimit(String name, long limit) {
    LOG.info(
        "rate limit of {}: {}",
        name.equals(QuotaSettings.OTHER_CLIENTS) ? "each other client" : "client '" + name + "'",
        limit == QuotaSettings.UNLIMITED ? "none" : limit + " calls per second");
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (callsPerSecond.isEmpty()
        || !LIMITED_METHODS.contains(call.getMethodDescriptor().getFullMethodName())) {
      return next.startCall(call, headers);
    }
    // The user is only known when the request has arrived.
    return new CheckingListener<>(
        call, request -> admit(ClientId.of(call.getAttributes())), next.startCall(call, headers));
  }

  private void admit(ClientId client) {
    long limit = callsPerSecond.getOrDefault(client.name(), otherClients);
    // A name has one limit on all hosts. Only clients without a name are told apart by their host.
    ClientId owner = client.name().isEmpty() ? client : new ClientId(client.name(), "");
    long now = System.nanoTime();
    if (limit == QuotaSettings.UNLIMITED || buckets.tryTake(owner, limit, now)) {
      return;
    }
    rejections.add(ClientRejections.Reason.RATE_LIMIT);
    String entry =
        callsPerSecond.containsKey(client.name()) ? client.name() : QuotaSettings.OTHER_CLIENTS;
    lines
        .computeIfAbsent(entry, first -> new LogLimiter(1))
        .admit(now)
        .ifPresent(
            omitted ->
                LOG.warn(
                    "rejected a call of {}, which exceeds its limit of {} calls per second; slow"
                        + " the client down, or raise --balsa-client-rate-limits{}",
                    client,
                    limit,
                    LogLimiter.suffix(omitted)));
    throw KvError.TOO_MANY_REQUESTS.exception();
  }
}
