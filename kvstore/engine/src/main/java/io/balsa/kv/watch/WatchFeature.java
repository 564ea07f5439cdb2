package io.balsa.kv.watch;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.state.history.EventSource;
import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;

/** The Watch service and its hub. Thread-safe. */
public final class WatchFeature implements Feature {
  private final RaftRuntime.Pool diskThreads;
  private final WatchHub hub;
  private final WatchService service;

  public WatchFeature(
      MemberContext context, EventSource events, WatchConfig config, WatchAuthorizer authorizer) {
    this.diskThreads = context.runtime().pool("watch-read", WatchHub.DISK_THREADS);
    this.hub =
        new WatchHub(
            events,
            config,
            revision -> context.router().header(revision).build(),
            context.runtime().lane("watch-hub"),
            diskThreads,
            context.runtime()::nanoTime,
            context.memory());
    context.state().addListener(hub);
    this.service = new WatchService(hub, authorizer);
  }

  /** Returns the hub, for other features that wait for key changes. */
  public WatchHub hub() {
    return hub;
  }

  @Override
  public void serve(Handlers handlers) {
    handlers.bidi(Rpc.WATCH, service::watch);
  }

  @Override
  public void start() {
    hub.start();
  }

  @Override
  public void endStreams() {
    hub.close();
  }

  /** Completes exceptionally if the hub fails. The member then stops, because it can't serve watches any more. */
  @Override
  public CompletableFuture<Void> failure() {
    return hub.stopped();
  }

  @Override
  public void close() {
    hub.close();
    diskThreads.shutdown();
  }
}
