package io.balsa.kv.call;

import io.balsa.kv.api.KvError;
import io.balsa.kv.load.LoadMeter;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.raft.spi.RaftRuntime.Lane;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A real dispatcher in virtual time, for the handlers that a test adds. The member is ready, and a token is a user's name. */
public final class TestMember implements Authenticator {
  static final Duration ELECTION = Duration.ofSeconds(1);

  static final int CALLS_MAX = 4;

  public final Handlers handlers = new Handlers();
  public final Dispatcher dispatcher;
  final ManualRuntime runtime = new ManualRuntime(1);
  final List<CallStatus> outcomes = new CopyOnWriteArrayList<>();
  public AuthState auth = AuthState.INITIAL;
  Optional<CompletableFuture<Void>> barrier = Optional.empty();
  CompletableFuture<Void> readBarrier = CompletableFuture.completedFuture(null);
  private boolean hasLeader = true;

  public TestMember() {
    this(MemoryBudget.UNLIMITED);
  }

  /** @param budget the memory for everything */
  public TestMember(MemoryBudget budget) {
    Lane timer = runtime.lane("calls");
    Fitness fitness =
        new Fitness(
            Optional::empty,
            () -> {
              throw new AssertionError("the member is fit");
            });
    fitness.set(Fitness.State.FIT);
    dispatcher =
        new Dispatcher(
            handlers,
            new ReadinessGate(fitness, timer),
            new LeaderRequirement(() -> hasLeader, ELECTION, timer),
            new CancelledCalls(CALLS_MAX, () -> readBarrier),
            this,
            new LongCalls(timer),
            (client, isCounted) -> {},
            new LoadMeter(runtime::nanoTime, ClientMemory.UNLIMITED),
            new ClientMemory(
                budget,
                budget,
                budget,
                budget,
                budget,
                ClientMemory.UNLIMITED.pool(),
                new ClientRejections(runtime::nanoTime)),
            new RequestLimit(
                MemoryPlan.DEFAULT::commandBytesMax,
                MemoryPlan.DEFAULT::decodedCommandBytesMax,
                128),
            List.of((rpc, transport) -> (status, nanos) -> outcomes.add(status)),
            runtime);
  }

  public static Dispatcher serving(Consumer<Handlers> service) {
    TestMember member = new TestMember();
    service.accept(member.handlers);
    return member.dispatcher;
  }

  public void setLeader(boolean isPresent) {
    hasLeader = isPresent;
    dispatcher.leader().onLeaderChange();
  }

  @Override
  public AuthState state() {
    return auth;
  }

  @Override
  public CompletableFuture<Void> readBarrier() {
    return readBarrier.copy();
  }

  @Override
  public CompletableFuture<Void> briefBarrier() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public @Nullable Caller certificateUser(Credentials credentials) {
    return null;
  }

  @Override
  public Optional<CompletableFuture<Void>> catchUp(Credentials credentials) {
    return barrier;
  }

  @Override
  public Caller resolve(Credentials credentials, AuthState state) {
    return Caller.newBuilder()
        .setUser(
            Optional.ofNullable(credentials.token()).orElseThrow(KvError.USER_EMPTY::exception))
        .setAuthRevision(state.revision())
        .build();
  }

  @Override
  public void requireUser(Credentials credentials) {
    if (auth.enabled()) {
      var _ = resolve(credentials, auth);
    }
  }
}
