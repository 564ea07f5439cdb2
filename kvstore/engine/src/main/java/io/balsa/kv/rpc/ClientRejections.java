package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.model.ResponseTooLargeException;
import io.balsa.kv.model.UserText;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts and logs everything that a limit refuses. Each limit logs at most one line in ten seconds. Thread-safe. */
public final class ClientRejections {
  private static final Logger LOG = LoggerFactory.getLogger(ClientRejections.class);

  /** A limit, with the explanation and the remedy for the log. */
  public enum Reason {
    TOO_MANY_CONNECTIONS(
        "There is no room for more connections: close unused ones, or raise the limit"),
    TOO_MANY_CALLS(
        "There is no memory for more open calls: end unused streams, or increase BALSA_HEAP"),
    TOO_MANY_WATCHES(
        "There is no memory for more watches: cancel unused ones, or increase BALSA_HEAP"),
    TOO_MANY_LEASES(
        "The smallest voter has no memory for more leases: revoke unused ones, or increase BALSA_HEAP on all members"),
    TOO_MANY_USERS(
        "The smallest voter has no memory for more users, roles and permissions: delete some, or increase BALSA_HEAP on all members"),
    TOO_MANY_TOKENS(
        "Their clients must log in again: let clients reuse their tokens, or increase BALSA_HEAP"),
    TOO_MANY_LOGINS(
        "Too many passwords wait to be checked: let clients reuse their tokens, or add processors"),
    FAILED_LOGINS(
        "Too many logins from this address have failed: correct the client's password, or stop the client"),
    TOO_MANY_WRITES(
        "Too many writes wait to be committed or applied: check the members' disks, write less at once, or increase BALSA_HEAP"),
    TOO_MANY_READS(
        "Too many reads wait for a thread: find the slow requests in this log, or add processors"),
    TOO_MANY_ADMIN_CALLS(
        "Too many snapshots, defragmentations or reports are in progress: run fewer at once"),
    TOO_MANY_ALARMS("Too many alarms are active: disarm some"),
    TOO_MANY_LARGE_REQUESTS(
        "There is no memory for more large requests or headers: send fewer at once, or increase BALSA_HEAP"),
    REQUEST_TOO_LARGE(
        "Split the request, or increase --max-request-bytes, --max-txn-ops or BALSA_HEAP on all members"),
    RESPONSE_TOO_LARGE(
        "The response doesn't fit into the memory: request less at once, or increase BALSA_HEAP"),
    SLOW_REQUEST("The client sends its request too slowly: check the client and its network"),
    SLOW_RESPONSE(
        "The client doesn't read its response while others need the memory: check the client, or increase BALSA_HEAP"),
    UNREAD_RESPONSES(
        "Unread responses fill the memory: find the clients that read slowly, or increase BALSA_HEAP"),
    STANDBY_TOO_SMALL(
        "The source's leases, users or keys don't fit: increase BALSA_HEAP on all members of the standby"),
    NO_SPACE(
        "The quota is reached, or the disks are full: delete keys and compact the history, or enlarge --quota-backend-bytes or the volumes"),
    RATE_LIMIT("Slow the client down, or raise its limit with 'balsactl limit set'"),
    DEFAULT_RATE_LIMIT(
        "The client exceeds the limit of '*': slow it down, or give it its own limit with 'balsactl limit set'"),
    PREFIX_QUOTA("Delete keys with this prefix, or raise its quota with 'balsactl quota set'");

    private final String advice;

    Reason(String advice) {
      this.advice = advice;
    }

    public String advice() {
      return advice;
    }

    /** The name in the log and in the metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private record Tally(LongAdder count, LogLimiter lines, AtomicReference<String> lastClient) {}

  private final Map<Reason, Tally> tallies = new EnumMap<>(Reason.class);
  private final LongSupplier nanoClock;

  public ClientRejections(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    for (Reason reason : Reason.values()) {
      tallies.put(reason, new Tally(new LongAdder(), new LogLimiter(1), new AtomicReference<>("")));
    }
  }

  /** @param event says what the member did to which client; called only if the line is logged */
  public void add(Reason reason, Supplier<String> event) {
    Tally tally = tally(reason);
    tally.count.increment();
    tally
        .lines
        .admit(nanoClock.getAsLong())
        .ifPresent(omitted ->
            LOG.warn(
                "limit {}: {}. {}{}",
                reason.label(),
                UserText.line(event.get()),
                reason.advice,
                LogLimiter.suffix(omitted)));
  }

  /** Like {@link #add(Reason, Supplier)}, if the client is known. */
  public void add(Reason reason, ClientId client, Supplier<String> event) {
    tally(reason).lastClient.set(client.account());
    add(reason, event);
  }

  /**
   * Adds a failed call if a limit has caused the failure, and returns whether it has. A limit that fails calls therefore needs no
   * reference to this class.
   */
  public boolean onFailure(Throwable failure, ClientId client, Supplier<String> event) {
    Reason reason = reasonOf(KvException.unwrap(failure));
    if (reason == Reason.PREFIX_QUOTA) {
      // Record only the client. The prefix quota has already counted and logged the rejection,
      // because it knows the prefix.
      tally(reason).lastClient.set(client.account());
    } else if (reason != null) {
      add(reason, client, event);
    }
    return reason != null;
  }

  /** Returns the {@linkplain ClientId#account account} that a limit has refused last; empty if it is unknown. */
  public String lastClient(Reason reason) {
    return String.valueOf(tally(reason).lastClient.get());
  }

  private Tally tally(Reason reason) {
    return Objects.requireNonNull(tallies.get(reason));
  }

  private static @Nullable Reason reasonOf(Throwable cause) {
    if (cause instanceof LimitException limit) {
      return limit.reason();
    }
    if (cause instanceof KvException expected) {
      return reasonOf(expected.error());
    }
    return cause instanceof ResponseTooLargeException || CommandResults.isResponseDropped(cause)
        ? Reason.RESPONSE_TOO_LARGE
        : null;
  }

  private static @Nullable Reason reasonOf(KvError error) {
    return switch (error) {
      // As in etcd, this error means too many pending writes. All other limits with this error
      // throw a LimitException, which names them.
      case TOO_MANY_REQUESTS -> Reason.TOO_MANY_WRITES;
      case TOO_MANY_LEASES -> Reason.TOO_MANY_LEASES;
      case TOO_MANY_USERS -> Reason.TOO_MANY_USERS;
      case TOO_MANY_ALARMS -> Reason.TOO_MANY_ALARMS;
      case REQUEST_TOO_LARGE, KEY_TOO_LONG, TOO_MANY_OPS, TOO_MANY_SCANS, TOO_MANY_COPIES ->
          Reason.REQUEST_TOO_LARGE;
      case STANDBY_HEAP_TOO_SMALL -> Reason.STANDBY_TOO_SMALL;
      case PREFIX_QUOTA_EXCEEDED -> Reason.PREFIX_QUOTA;
      case NO_SPACE -> Reason.NO_SPACE;
      default -> null;
    };
  }

  public Map<Reason, Long> counts() {
    Map<Reason, Long> sums = new EnumMap<>(Reason.class);
    tallies.forEach((reason, tally) -> sums.put(reason, tally.count.sum()));
    return sums;
  }
}
