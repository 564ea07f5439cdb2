package io.balsa.kv.simulator.member;

import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.request.Feature;
import io.balsa.kv.server.Frontend;
import io.balsa.kv.server.LocalMember;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.state.ApplyHooks;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.world.SimProcess;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** One run of the program {@code balsa}: a {@link LocalMember} that exits when it fails or is removed. No method blocks. */
public final class MemberProcess {
  private static final int DRAIN_MILLIS_MAX = 200;

  private final SimMember member;
  private final SimProcess runtime;
  private final SimEnvironment environment;
  private final ServerConfig config;
  private final RaftRuntime.Lane clientLane;
  private final CompletableFuture<Exit> exited = new CompletableFuture<>();
  private @Nullable LocalMember running;
  private @Nullable Engine engine;
  private long commandNanos;
  private @Nullable Dispatcher dispatcher;
  private boolean isPortOpen;
  private boolean isReady;
  private boolean isStopping;
  private Exit exit = Exit.of(Exit.Reason.CRASHED);

  MemberProcess(SimMember member, Flags flags) {
    this.member = member;
    this.runtime = member.machines.world.newProcess(member.name());
    runtime.release = member.release;
    this.environment = new SimEnvironment(member, runtime);
    this.config = ServerConfig.of(flags, member.disk().files(), environment.tuning());
    this.clientLane = runtime.lane("kv-client");
    runtime.onCrash(this::onExit);
    runtime.spawn(this::start);
  }

  public SimMember member() {
    return member;
  }

  public SimProcess runtime() {
    return runtime;
  }

  public ServerConfig config() {
    return config;
  }

  /** Returns the engine from its creation until it is closed. */
  public Optional<Engine> engine() {
    return Optional.ofNullable(engine);
  }

  /** Returns the Raft log while there is an {@link #engine}. */
  public Optional<LogStore> log() {
    return engine == null ? Optional.empty() : environment.openedLog();
  }

  /** Returns the dispatcher while the client port accepts calls. */
  public Optional<Dispatcher> dispatcher() {
    return Optional.ofNullable(dispatcher);
  }

  /** Returns the lane of the client port's connections. */
  public RaftRuntime.Lane clientLane() {
    return clientLane;
  }

  /** Whether the member has caught up, and neither stops nor has ended. */
  public boolean isReady() {
    return isReady && !isStopping && runtime.isAlive();
  }

  public boolean isStopping() {
    return isStopping;
  }

  public CompletableFuture<Exit> exited() {
    return exited;
  }

  private void start() {
    note("starts");
    LocalMember started;
    try {
      started = LocalMember.open(config, environment, Port::new);
    } catch (StartupException e) {
      exit(Exit.of(Exit.Reason.REFUSED, e));
      return;
    }
    running = started;
    started.publish();
    var _ = started.engine().ready().thenRun(this::onReady);
    var _ = started.stopped().whenComplete((done, failure) -> stopAfter(failure));
  }

  private void onReady() {
    isReady = true;
    note("is ready");
    tell(listener -> listener.onReady(this));
  }

  /** Stops the member as SIGTERM does. As in the real program, a signal during the start kills the process. */
  void stop() {
    stopAfter(null);
  }

  private void stopAfter(@Nullable Throwable failure) {
    LocalMember started = running;
    if (started == null) {
      runtime.crash();
    } else if (!isStopping) {
      isStopping = true;
      if (failure != null) {
        exit = Exit.of(Exit.Reason.FAILED, failure); // A crash during the stop mustn't hide it.
      }
      runtime.spawn(() -> {
        note("stops");
        started.close();
        exit(failure == null ? Exit.of(Exit.Reason.STOPPED) : exit);
      });
    }
  }

  private void exit(Exit reason) {
    exit = reason;
    runtime.crash();
  }

  private void onExit() {
    Exit last = exit;
    note("exits: " + last.reason());
    dispatcher = null;
    closePort();
    engine = null;
    member.machines.tell(listener -> listener.onExited(this, last));
    exited.complete(last);
  }

  private void closePort() {
    if (isPortOpen) {
      isPortOpen = false;
      member.machines.tell(listener -> listener.onPortClosed(this));
    }
  }

  private void note(String event) {
    runtime.world().trace().note(member.name(), event);
  }

  private void tell(Consumer<MemberListener> event) {
    if (runtime.isAlive()) {
      member.machines.tell(event);
    }
  }

  @Override
  public String toString() {
    return member.name();
  }

  /** Makes each further command block the apply thread for this long. */
  public void setCommandNanos(long nanos) {
    commandNanos = nanos;
  }

  /** The client port, which hands the dispatcher to simulated clients. It has no metrics. */
  private final class Port implements Frontend {
    private final ResourceStack resources;

    Port(ResourceStack resources) {
      this.resources = resources;
    }

    @Override
    public List<Feature> features() {
      return List.of();
    }

    @Override
    public LongConsumer storeWrites() {
      return nanos -> {};
    }

    @Override
    public ApplyHooks.ApplyTimer applies() {
      return new ApplyHooks.ApplyTimer() {
        @Override
        public void onApplying(List<Entry> commands) {
          if (commandNanos > 0) {
            runtime.world().sleep(commands.size() * commandNanos);
            runtime.checkAlive();
          }
          tell(listener -> listener.onApplying(MemberProcess.this, commands));
        }

        @Override
        public void onApplied(List<Entry> commands, EntryId through, long nanos) {
          tell(listener -> listener.onApplied(MemberProcess.this, commands, through));
        }
      };
    }

    @Override
    public BiConsumer<MemberId, Duration> measurePeers(MemberId self, Transport transport) {
      return (peer, roundTrip) -> {};
    }

    @Override
    public RaftMetrics measure(Engine created) {
      runtime.checkAlive();
      engine = created;
      resources.add("the oracles' access", () -> engine = null);
      tell(listener -> listener.onOpened(MemberProcess.this, created));
      return new RaftMetrics() {};
    }

    @Override
    public Runnable serve(Engine started) {
      runtime.checkAlive();
      dispatcher = started.dispatcher(List.of());
      isPortOpen = true;
      resources.add("the client port", this::drain);
      return () -> dispatcher = null;
    }

    private void drain() {
      Duration grace = Duration.ofMillis(runtime.random().nextInt(DRAIN_MILLIS_MAX));
      var _ = runtime.await(new CompletableFuture<>(), grace);
      closePort();
    }
  }
}
