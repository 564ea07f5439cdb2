package io.balsa.kv.simulator.watch;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.keys.KeysWorkload;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Clients that create and cancel watches with all options, request progress, and read slowly. See {@link WatchOracle}. */
public final class WatchWorkload implements Workload, MemberListener, CallOracle {

  private final StoreRun run;
  private final SplittableRandom random;
  private final int watchesMax;
  private final List<WatchClient> clients = new ArrayList<>();

  public WatchWorkload(StoreRun run) {
    this.run = run;
    this.random = run.world().random("watches");
    this.watchesMax = 1 << random.nextInt(5);
  }

  @Override
  public List<String> flags() {
    return List.of("--watch-progress-notify-interval=" + (200 << random.nextInt(8)) + "ms");
  }

  @Override
  public void start() {
    for (int i = run.clients(1 + random.nextInt(3)); i > 0; i--) {
      SimClient client = run.cluster().clients().create("watch" + i);
      clients.add(
          new WatchClient(run.world(), random.nextBoolean() ? client : client.requireLeader()));
    }
    // Act shortly after each revision, so that watch requests race with writes.
    run.cluster()
        .history()
        .addListener((revision, events) -> run.after(World.MICRO << random.nextInt(13), this::act));
    run.every(World.SECOND / 2, this::act);
    run.cluster().addListener(this);
    run.cluster().clients().observe(this);
  }

  /**
   * Often opens a watch that stays with its member through partitions and snapshots. It sends no further request, which would
   * wake the member's watch thread.
   */
  @Override
  public void onReady(MemberProcess process) {
    if (random.nextInt(3) > 0 && !run.isStopping()) {
      SimClient client = run.cluster().clients().create("mirror").pin(process.member());
      SimCall stream = client.open(Rpc.WATCH, Receiver.of(response -> {}, status -> {}));
      stream.send(WatchRequest.newBuilder().setCreateRequest(KeySpan.ALL.watch()).build());
      stream.halfClose();
    }
  }

  /** Lets a compaction overtake a slow watch that is reading the history. */
  @Override
  public void onStart(SimCall call) {
    if (call.rpc() == Rpc.COMPACT && random.nextInt(3) == 0 && !run.isStopping()) {
      long oldest = Math.max(1, run.cluster().history().compacted());
      SimClient client = run.cluster().clients().create("laggard").pin(call.member());
      SimCall stream = client.open(Rpc.WATCH, Receiver.of(response -> {}, status -> {}));
      stream.send(
          WatchRequest.newBuilder()
              .setCreateRequest(KeySpan.ALL.watch().setStartRevision(oldest))
              .build());
      stream.stopReadingFor(50 * World.MILLI);
      run.after(100 * World.MILLI, stream::cancel);
    }
  }

  private void act() {
    if (run.isStopping()) {
      return;
    }
    WatchClient client = clients.get(random.nextInt(clients.size()));
    int dice = random.nextInt(40);
    if (dice == 0) {
      client.stream().expire();
    } else if (dice < 4) {
      client.stream().stopReadingFor(World.MILLI << (3 + random.nextInt(9)));
    } else if (dice < 14) {
      client.requestProgress();
    } else if (client.size() < watchesMax) {
      WatchCreateRequest request = request();
      do { // Similar watches share reads of the history.
        client.watch(request);
        request = request.toBuilder().setPrevKv(random.nextBoolean()).clearFilters().build();
      } while (random.nextInt(3) == 0);
    } else if (dice < 26 && !client.ids().isEmpty()) {
      client.cancel(client.ids().get(random.nextInt(client.ids().size())));
    }
  }

  private WatchCreateRequest request() {
    WatchCreateRequest.Builder watch =
        run.find(KeysWorkload.class)
            .filter(keys -> random.nextInt(4) > 0)
            .map(keys -> new KeySpan(keys.space().key(), keys.space().end()))
            .orElse(KeySpan.ALL)
            .watch();
    if (random.nextInt(5) == 0) {
      watch.addFiltersValue(random.nextInt(2));
    }
    return watch
        .setStartRevision(startRevision())
        .setWatchId(random.nextInt(6) == 0 ? random.nextInt(8) : 0)
        .setPrevKv(random.nextBoolean())
        .setFragment(random.nextBoolean())
        .setProgressNotify(random.nextBoolean())
        .build();
  }

  private long startRevision() {
    History history = run.cluster().history();
    return switch (random.nextInt(6)) {
      case 0 -> history.compacted() - 1 + random.nextInt(3);
      case 1 -> history.revision() + random.nextInt(5);
      case 2, 3 -> Math.max(1, history.revision() - random.nextInt(20));
      default -> 0;
    };
  }
}
