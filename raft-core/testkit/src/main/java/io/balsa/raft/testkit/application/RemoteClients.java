package io.balsa.raft.testkit.application;

import io.balsa.raft.ReadMode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.client.RemoteGroup;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Real clients in processes of their own, which draw {@link Tickets} while they are paused and cut off from hosts. */
final class RemoteClients {
  private final Stage stage;
  private final SimNetwork network;
  private final SessionLimits limits;

  /** The number that each command has drawn; 0 if its client was told that it has no effect. */
  private final Map<Bytes, Long> drawn = new HashMap<>();

  private long commands;
  private long seenByAny;

  RemoteClients(Stage stage, SimNetwork network, SessionLimits limits) {
    this.stage = stage;
    this.network = network;
    this.limits = limits;
  }

  private void record(Bytes command, long number) {
    long earlier = drawn.computeIfAbsent(command, first -> number);
    stage.check(
        earlier == number,
        "ExactlyOnce",
        "%s has the outcomes %d and %d (0: no effect)",
        command,
        earlier,
        number);
  }

  /** A replica, and a client that has only this replica's host as its seed. */
  final class Seed extends Replica<SessionResult<Long>> {
    private final SimProcess process = stage.world.newProcess("client-of-" + id);
    private final Calls clientCalls = new Calls(stage, process, process.host());
    private final List<NodeId> hosts;
    private final RemoteGroup<Long> remote;
    private long seen;
    private boolean isServed;
    private long offlineUntil = Long.MIN_VALUE;

    Seed(Group group, NodeId id) {
      super(group, id);
      hosts = List.copyOf(group.initial().members());
      remote =
          RaftClient.builder(this::request, id.value())
              .runtime(process)
              .timeout(Duration.ofNanos(stage.elections(stage.pick(List.of(4, 40)))))
              .connect()
              .group(group.id, ResultCodec.LONG);
    }

    /** A client that goes offline loses its responses, and its session may expire before it can retry. */
    private CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
      if (process.nanoTime() < offlineUntil) {
        return CompletableFuture.failedFuture(new ConnectException("offline"));
      }
      var response = new SimDialer(network, process).request(host, request, timeout);
      return response.thenCompose(
          body ->
              process.nanoTime() < offlineUntil
                  ? CompletableFuture.failedFuture(new IOException("offline"))
                  : response);
    }

    private void drawAndGoOffline(long nanos) {
      draw();
      if (process.nanoTime() >= offlineUntil) {
        offlineUntil = process.nanoTime() + nanos;
      }
    }

    @Override
    StateMachine<SessionResult<Long>> recover() {
      return new SessionStateMachine<>(
          new Tickets() {
            @Override
            public Long apply(EntryId entry, Bytes command) {
              long number = super.apply(entry, command);
              record(command, number);
              return number;
            }
          },
          ResultCodec.LONG);
    }

    @Override
    void start() {
      node().start();
      ClientService.on(node().transport()).add(node(), ResultCodec.LONG, limits, node()::query);
    }

    @Override
    void onClosed() {
      if (stage.phase() == Stage.Phase.ENDED) {
        process.crash();
      }
    }

    @Override
    Calls calls() {
      return new Calls(stage, application().process, toString());
    }

    @Override
    void work() {
      isServed = false;
      long nanos = stage.random.nextLong(stage.elections(10));
      switch (stage.random.nextInt(16)) {
        case 0 -> process.pause(nanos);
        case 1 -> network.cut(List.of(new Link(stage.pick(hosts).value(), process.host())), nanos);
        case 2, 3, 4 -> process.spawn(() -> read(ReadMode.LINEARIZABLE, seenByAny));
        case 5 -> process.spawn(() -> drawAndGoOffline(2 * nanos));
        default ->
            IntStream.rangeClosed(0, stage.random.nextInt(3))
                .forEach(i -> process.spawn(this::draw));
      }
    }

    private void draw() {
      boolean isLast = !stage.isActive();
      Bytes command = Bytes.utf8("draw-" + ++commands);
      CompletableFuture<Long> result = remote.propose(command);
      var unused =
          result.whenComplete(
              (number, failure) -> {
                if (failure instanceof SessionException ended && !ended.mayBeApplied()) {
                  record(command, 0);
                }
              });
      clientCalls.add(
          "propose",
          result,
          SessionException.class,
          number -> {
            stage.world.reached("REMOTE_COMMAND");
            isServed |= isLast;
            record(command, number);
            see(number);
            read(ReadMode.LOCAL, seen);
          });
    }

    private void read(ReadMode mode, long least) {
      clientCalls.add(
          "query",
          remote.query(mode, Bytes.EMPTY),
          ReadFailedException.class,
          answer -> {
            long number = answer.getLong(0);
            stage.check(
                number >= least,
                "FreshRemoteRead",
                "%s reads %d after %d (%s)",
                process,
                number,
                least,
                mode);
            see(number);
          });
    }

    private void see(long number) {
      seen = Math.max(seen, number);
      seenByAny = Math.max(seenByAny, number);
    }

    /** Each client must draw once more after the faults. */
    @Override
    Optional<String> unsettled() {
      if (isServed || clientCalls.unsettled().isPresent()) {
        return clientCalls.unsettled();
      }
      process.spawn(this::draw);
      return Optional.of(process + " gets no result");
    }
  }
}
