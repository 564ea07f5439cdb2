package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.recipes.wire.ObjectsWire.GroupQuery;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Answers encoded queries on a member. A long poll waits while the caller already knows the answer. Thread-safe. */
final class ObjectQueries {
  static final Duration WAIT_MAX = Duration.ofSeconds(5);

  private final Map<String, LongPolls> polls = new ConcurrentHashMap<>();

  static Bytes encode(Bytes known, Duration wait, String machine, Bytes query) {
    return Envelopes.encode(
        GroupQuery.newBuilder()
            .setObject(machine)
            .setQuery(Envelopes.field(query))
            .setWaitNanos(wait.toNanos())
            .setKnown(Envelopes.field(known)));
  }

  /** The future fails with an {@link IllegalArgumentException} if the query is malformed or unknown. */
  CompletableFuture<Bytes> answer(MemberConnection member, ReadMode mode, Bytes query) {
    CompletableFuture<Bytes> answer = new CompletableFuture<>();
    return member
        .node()
        .query(mode, () -> start(member, query, answer))
        .thenCompose(isDone -> answer);
  }

  /** Runs on the apply thread, so no change comes between the first answer and the registration. */
  private boolean start(MemberConnection member, Bytes encoded, CompletableFuture<Bytes> answer) {
    GroupQuery query = Envelopes.decode(GroupQuery.parser(), encoded);
    Bytes known = Envelopes.bytes(query.getKnown());
    Bytes body = Envelopes.bytes(query.getQuery());
    Supplier<Bytes> read = () -> member.machine().query(query.getObject(), body);
    long waitNanos = Math.min(query.getWaitNanos(), WAIT_MAX.toNanos());
    if (waitNanos <= 0) {
      return answer.complete(read.get());
    }
    Runnable poll = () -> check(read, known, answer);
    poll.run();
    if (!answer.isDone()) {
      polls(query.getObject()).add(body, poll);
      RaftRuntime.Timer timer = member.clock().after(waitNanos, () -> answer.complete(known));
      var unused =
          answer.whenComplete(
              (result, failure) -> {
                timer.cancel();
                polls(query.getObject()).remove(body, poll);
              });
    }
    return answer.isDone();
  }

  private static void check(Supplier<Bytes> read, Bytes known, CompletableFuture<Bytes> answer) {
    try {
      Bytes current = read.get();
      if (!current.equals(known)) {
        answer.complete(current);
      }
    } catch (RuntimeException e) {
      answer.completeExceptionally(e);
    }
  }

  LongPolls polls(String name) {
    return polls.computeIfAbsent(name, key -> new LongPolls());
  }
}
