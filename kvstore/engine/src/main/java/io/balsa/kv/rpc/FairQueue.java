package io.balsa.kv.rpc;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A queue for each client, of which the client that was charged the fewest bytes is served next (fair queueing in virtual
 * time). A client that requests many or large things therefore delays mainly itself. Not thread-safe.
 */
final class FairQueue<T> {
  /**
   * The bytes that a client is charged each time it is served. They make clients alternate even before their reads have ended and
   * the real sizes are charged.
   */
  private static final long TURN_BYTES = 64 << 10;

  private final Predicate<T> isCancelled;

  /** The clients that wait, or whose charges are ahead of the virtual time. Ties go to the first one. */
  private final Map<ClientId, Account<T>> accounts = new LinkedHashMap<>();

  /** The charges of the client that was served last. New accounts start here, so idle clients save no credit. */
  private long virtualTime;

  /** An element with its client and the time of its arrival. */
  record Turn<T>(ClientId client, T element, long sinceNanos) {}

  private static final class Account<T> {
    private final Deque<Turn<T>> turns = new ArrayDeque<>();
    private long chargedBytes;

    Account(long chargedBytes) {
      this.chargedBytes = chargedBytes;
    }
  }

  /** @param isCancelled selects the elements that are dropped instead of taking a turn */
  FairQueue(Predicate<T> isCancelled) {
    this.isCancelled = isCancelled;
  }

  void add(ClientId client, T element, long nowNanos) {
    accountOf(client).turns.add(new Turn<>(client, element, nowNanos));
  }

  void charge(ClientId client, long bytes) {
    accountOf(client).chargedBytes += bytes;
  }

  private Account<T> accountOf(ClientId client) {
    return accounts.computeIfAbsent(client, first -> new Account<>(virtualTime));
  }

  /** Removes the next turn. If all queues are empty, resets all charges and returns null. */
  @Nullable Turn<T> poll() {
    Account<T> next = null;
    for (Account<T> account : accounts.values()) {
      if (hasTurn(account) && (next == null || account.chargedBytes < next.chargedBytes)) {
        next = account;
      }
    }
    if (next == null) {
      accounts.clear();
      return null;
    }
    next.chargedBytes += TURN_BYTES;
    virtualTime = next.chargedBytes;
    accounts.values().removeIf(idle -> idle.turns.isEmpty() && idle.chargedBytes <= virtualTime);
    return next.turns.remove();
  }

  private boolean hasTurn(Account<T> account) {
    while (!account.turns.isEmpty() && isCancelled.test(account.turns.element().element())) {
      account.turns.remove();
    }
    return !account.turns.isEmpty();
  }

  /** Drops the cancelled elements of a client, and returns the number of the others. */
  int size(ClientId client) {
    Deque<Turn<T>> turns = accountOf(client).turns;
    turns.removeIf(turn -> isCancelled.test(turn.element()));
    return turns.size();
  }

  int size() {
    return accounts.keySet().stream().mapToInt(this::size).sum();
  }

  /** Returns the client with the most elements; empty if all queues are empty. */
  Optional<ClientId> busiest() {
    return accounts.keySet().stream()
        .filter(client -> size(client) > 0)
        .max(Comparator.comparingInt(this::size));
  }
}
