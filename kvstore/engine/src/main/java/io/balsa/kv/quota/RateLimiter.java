package io.balsa.kv.quota;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientRejections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rejects the calls that exceed the rate limit of their client. Thread-safe. */
public final class RateLimiter {
  private static final Logger LOG = LoggerFactory.getLogger(RateLimiter.class);

  private final Map<String, Long> callsPerSecond;
  private final long otherClients;
  private final LongSupplier nanoClock;
  private final ClientRejections rejections;
  private final TokenBuckets buckets = new TokenBuckets();

  /** The log lines of each name with a limit of its own, and of all other clients together. */
  private final Map<String, LogLimiter> lines = new ConcurrentHashMap<>();

  public RateLimiter(QuotaSettings settings, ClientRejections rejections, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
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

  /** @throws io.balsa.kv.api.KvException TOO_MANY_REQUESTS if a further call exceeds the limit */
  public void admit(ClientId client) {
    if (callsPerSecond.isEmpty()) {
      return;
    }
    long limit = callsPerSecond.getOrDefault(client.name(), otherClients);
    // A name has one limit on all hosts. Only clients without a name are told apart by their host.
    ClientId owner = client.name().isEmpty() ? client : new ClientId(client.name(), "");
    long now = nanoClock.getAsLong();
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
