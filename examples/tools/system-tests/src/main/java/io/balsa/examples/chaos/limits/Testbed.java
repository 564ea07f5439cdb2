package io.balsa.examples.chaos.limits;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.client.Failures;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.client.Token;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.Repeater;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A running cluster with its clients and background checks. The first violation ends the run. Thread-safe. */
final class Testbed implements AutoCloseable {
  /** The timeout of any step that must succeed. The {@linkplain #allowance extra time for slow commands} is added to it. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** The time that a command may take for each key, if the member gets only a small part of a processor. */
  private static final Duration TIME_PER_KEY = Duration.ofNanos(300_000);

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final String ROOT = "root";

  private final Cluster cluster;
  private final Token token = new Token();
  private final List<MemberCalls> members;
  private final List<Repeater> checks = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Optional<String>> violation = new CompletableFuture<>();
  private final AtomicInteger turn = new AtomicInteger();
  private volatile @Nullable MemberCalls sick;
  private volatile Duration allowance = Duration.ZERO;

  Testbed(Cluster cluster) {
    this.cluster = cluster;
    this.members = cluster.members().stream().map(this::connect).toList();
    repeat("processes", () -> healthy().forEach(each -> requireRunning(each.member())));
  }

  /** Fails the run with the formatted message unless the condition holds. */
  static void require(boolean condition, String format, Object... arguments) {
    if (!condition) {
      throw new HarnessException(String.format(Locale.ROOT, format, arguments));
    }
  }

  static void requireRunning(ClusterMember member) {
    require(member.isRunning(), "%s exited with code %d", member, member.exitCode().orElse(0));
  }

  /** Runs the steps on another thread, and returns when they are complete or at the first violation, with its context. */
  Optional<String> firstViolation(Runnable steps, Supplier<String> context) {
    var _ =
        start(
            "steps",
            () -> {
              steps.run();
              violation.complete(Optional.empty());
            });
    Optional<String> first = Await.done(violation).map(text -> text + context.get());
    // Wait briefly, so that Ctrl-C is reported as an interruption instead of a violation. The
    // signal also reaches the members, which may exit before the cluster is closed.
    cluster.runFor(first.isPresent() ? PAUSE : Duration.ZERO);
    return first.map(text -> text + exits());
  }

  private String exits() {
    return cluster.members().stream()
        .filter(member -> !member.isRunning())
        .map(member ->
            "\n  " + member.name() + " has exited: " + LogTail.latestMessage(member.logFile()))
        .collect(Collectors.joining());
  }

  /** Runs the task on its own thread. An exception is a violation, and fails the future. */
  Future<?> start(String name, Runnable task) {
    FutureTask<?> result = new FutureTask<>(() -> check(name, task), true);
    Thread thread = new Thread(result, name);
    thread.setDaemon(true);
    thread.start();
    return result;
  }

  /** Runs the step twice a second on its own thread. An exception is a violation. */
  void repeat(String name, Runnable step) {
    checks.add(new Repeater(name, () -> PAUSE, () -> check(name, step)));
  }

  private void check(String name, Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      StringWriter trace = new StringWriter();
      e.printStackTrace(new PrintWriter(trace));
      String reason = e instanceof HarnessException ? e.getMessage() : trace.toString();
      violation.complete(Optional.of(name + ": " + reason));
      throw e;
    }
  }

  /** Opens another connection, which the caller closes. */
  MemberCalls connect(ClusterMember member) {
    return new MemberCalls(member, Optional.empty(), CALL_TIMEOUT, token);
  }

  List<MemberCalls> members() {
    return members;
  }

  List<MemberCalls> healthy() {
    MemberCalls excluded = sick;
    return members.stream().filter(member -> member != excluded).toList();
  }

  /** Sets the member that has a fault, and therefore needn't run or serve; null for none. */
  void setSick(@Nullable MemberCalls member) {
    sick = member;
  }

  /** Returns the healthy member that follows the given one. */
  MemberCalls after(MemberCalls member) {
    List<MemberCalls> healthy = healthy();
    return healthy.get((healthy.indexOf(member) + 1) % healthy.size());
  }

  MemberCalls leader() {
    return retry(
        "find the leader",
        member -> {
          StatusResponse status = status(member);
          if (status.getLeader() != status.getHeader().getMemberId()) {
            throw Status.UNAVAILABLE.withDescription("not the leader").asRuntimeException();
          }
          return member;
        });
  }

  static StatusResponse status(MemberCalls member) {
    return member.maintenance().status(StatusRequest.getDefaultInstance());
  }

  /** Extends the timeouts for upcoming commands that visit this many keys, because such commands delay all later writes. */
  void expectCommandsOf(long keys) {
    allowance = TIME_PER_KEY.multipliedBy(keys);
  }

  /** Returns the extra time that timeouts allow for the slow commands announced by {@link #expectCommandsOf}. */
  Duration allowance() {
    return allowance;
  }

  Duration patience() {
    return PATIENCE.plus(allowance);
  }

  /** Returns the stub with a deadline that suffices for a long command. */
  <S extends AbstractStub<S>> S patient(S stub) {
    return stub.withDeadlineAfter(patience().toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Tries the healthy members in turn, and returns the first response. */
  <T> T retry(String what, Function<MemberCalls, T> call) {
    return retry(
        what,
        () -> {
          List<MemberCalls> healthy = healthy();
          return healthy.get(turn.getAndIncrement() % healthy.size());
        },
        call);
  }

  /** Repeats the call until it succeeds. Fails after {@link #patience}. */
  <T> T retry(String what, Supplier<MemberCalls> through, Function<MemberCalls, T> call) {
    long start = System.nanoTime();
    while (true) {
      MemberCalls member = through.get();
      try {
        return call.apply(member);
      } catch (StatusRuntimeException e) {
        require(
            System.nanoTime() - start < patience().toNanos(),
            "failed to %s within %d s; %s: %s",
            what,
            patience().toSeconds(),
            member.member(),
            Failures.text(e));
        prepareRetry(member, e);
        cluster.runFor(PAUSE);
      }
    }
  }

  /** Repeats a call until it succeeds, or until its error says that an earlier attempt has. */
  void ensure(String what, String errorIfDone, Consumer<MemberCalls> call) {
    retry(
        what,
        member -> {
          Status status = attempt(() -> call.accept(member));
          if (!status.isOk() && !String.valueOf(status.getDescription()).contains(errorIfDone)) {
            throw status.asRuntimeException();
          }
          return status;
        });
  }

  /** Reconnects, and logs in again if the member has forgotten the token. */
  void prepareRetry(MemberCalls member, StatusRuntimeException failure) {
    member.reconnect();
    if (failure.getStatus().getCode() == Status.Code.UNAUTHENTICATED) {
      attempt(() -> token.set(logIn(member, ROOT)));
    }
  }

  /** Makes a call that may fail, and returns its status. */
  static Status attempt(Runnable call) {
    try {
      call.run();
      return Status.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus();
    }
  }

  /** Returns a token of a user whose password is its name. */
  static String logIn(MemberCalls member, String user) {
    return AuthGrpc.newBlockingStub(member.anonymousChannel())
        .withDeadlineAfter(CALL_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build())
        .getToken();
  }

  /** Enables authentication. All connections then belong to the user root. */
  void enableAuthentication() {
    var auth = leader().auth(PATIENCE);
    auth.userAdd(AuthUserAddRequest.newBuilder().setName(ROOT).setPassword(ROOT).build());
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    token.set(retry("log in", member -> logIn(member, ROOT)));
  }

  /** Writes an empty value, and returns its revision. */
  static long touch(MemberCalls member, String key) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return member.kv().put(put).getHeader().getRevision();
  }

  long count(KeySpan keys) {
    RangeRequest request = keys.range().setCountOnly(true).build();
    return retry("count keys", member -> patient(member.kv()).range(request)).getCount();
  }

  long grantLease(long ttlSeconds) {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    return retry("grant a lease", member -> member.lease().leaseGrant(request)).getID();
  }

  /** Requires the same HashKV from all healthy members. */
  void compareHashes() {
    long revision = retry("write", member -> touch(member, "/hashed"));
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    Map<String, Integer> hashes = new TreeMap<>();
    for (MemberCalls member : healthy()) {
      var response =
          retry("hash the keys", () -> member, m -> m.maintenance(patience()).hashKV(request));
      hashes.put(member.member().name(), response.getHash());
    }
    require(
        Set.copyOf(hashes.values()).size() == 1,
        "the hashes of revision %d differ: %s",
        revision,
        hashes);
  }

  @Override
  public void close() {
    checks.forEach(Repeater::close);
    members.forEach(MemberCalls::close);
  }
}
