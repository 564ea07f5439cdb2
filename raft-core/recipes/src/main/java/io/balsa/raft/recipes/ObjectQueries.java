package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.recipes.format.Schema;
import io.balsa.raft.recipes.format.ValueInput;
import io.balsa.raft.recipes.format.ValueOutput;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers encoded queries on a member. A long poll waits while the caller already knows the answer. Thread-safe. */
final class ObjectQueries {
  /*
   *   query:  known answer or nothing | nanoseconds to wait | object | signature | arguments
   *
   * Without a signature, the answer is the object's number of changes. The empty query asks for the schema.
   */
  static final Bytes SCHEMA = Bytes.EMPTY;
  static final Duration WAIT_MAX = Duration.ofSeconds(5);

  private final Map<String, LongPolls> polls = new ConcurrentHashMap<>();

  static Bytes encode(
      Bytes known,
      Duration wait,
      String object,
      @Nullable Operation operation,
      @Nullable Object @Nullable [] arguments) {
    ValueOutput out = new ValueOutput(Schema.EMPTY);
    out.writeBlock(known.toByteArray());
    out.writeUnsigned(wait.toNanos());
    out.writeText(object);
    out.writeText(operation == null ? "" : operation.signature());
    if (operation != null) {
      operation.writeArguments(arguments, out);
    }
    return out.toBytes();
  }

  static Bytes encode(Bytes known, Duration wait, String machine, Bytes query) {
    ValueOutput out = new ValueOutput(Schema.EMPTY);
    out.writeBlock(known.toByteArray());
    out.writeUnsigned(wait.toNanos());
    out.writeText(machine);
    out.writeBlock(query.toByteArray());
    return out.toBytes();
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
  private boolean start(MemberConnection member, Bytes query, CompletableFuture<Bytes> answer) {
    ObjectsMachine machine = member.machine();
    if (query.equals(SCHEMA)) {
      return answer.complete(machine.encodeActiveSchema());
    }
    ValueInput in = new ValueInput(query);
    Bytes known = Bytes.wrap(in.readBlock());
    long waitNanos = Math.min(in.readUnsigned(), WAIT_MAX.toNanos());
    String name = in.readText();
    Bytes key = machine.hosts(name) ? Bytes.wrap(in.readBlock()) : Bytes.EMPTY;
    Supplier<Bytes> read =
        machine.hosts(name) ? () -> machine.query(name, key) : decode(machine, name, in);
    if (waitNanos == 0) {
      return answer.complete(read.get());
    }
    Runnable poll = () -> check(read, known, answer);
    poll.run();
    if (!answer.isDone()) {
      polls(name).add(key, poll);
      RaftRuntime.Timer timer = member.clock().after(waitNanos, () -> answer.complete(known));
      var unused =
          answer.whenComplete(
              (result, failure) -> {
                timer.cancel();
                polls(name).remove(key, poll);
              });
    }
    return answer.isDone();
  }

  private static Supplier<Bytes> decode(ObjectsMachine machine, String name, ValueInput in) {
    ObjectState<?> object = machine.object(name);
    String signature = in.readText();
    if (signature.isEmpty()) {
      return () -> Bytes.ofLong(object.changes());
    }
    Operation operation = object.query(signature);
    @Nullable Object[] arguments = operation.readArguments(in, 0);
    return () -> machine.query(object, operation, arguments);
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

  /** Called on the apply thread. */
  void onChange(String name) {
    polls(name).all().forEach(Runnable::run);
  }

  LongPolls polls(String name) {
    return polls.computeIfAbsent(name, key -> new LongPolls());
  }
}
