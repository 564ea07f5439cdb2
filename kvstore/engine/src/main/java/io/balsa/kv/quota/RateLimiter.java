package io.balsa.kv.quota;

import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rejects the calls that exceed the rate limit of their client. Thread-safe. */
public final class RateLimiter {
  private static final Logger LOG = LoggerFactory.getLogger(RateLimiter.class);

  private final Map<String, Long> callsPerSecond;
  private final long otherClients;
  private final LongSupplier nanoClock;
  private final TokenBuckets buckets = new TokenBuckets();

  public RateLimiter(QuotaSettings settings, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.callsPerSecond = settings.callsPerSecond();
    this.otherClients =
        callsPerSecond.getOrDefault(QuotaSettings.OTHER_CLIENTS, QuotaSettings.UNLIMITED);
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
    throw new LimitException(Reason.RATE_LIMIT);
  }
}
