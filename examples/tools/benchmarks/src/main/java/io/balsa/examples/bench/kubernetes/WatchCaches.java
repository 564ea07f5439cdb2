package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.Connections;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** The watches of all API servers: one per API server and resource. */
final class WatchCaches implements AutoCloseable {
  private static final long PROGRESS_MILLIS = 100;
  private static final long CREATE_SECONDS_MAX = 60;

  private final EventDelays delays;
  private final CountDownLatch created;
  private volatile String failure = "";

  // Used only on the connections' thread.
  private final List<ResourceWatch> all = new ArrayList<>();
  private final List<ResourceWatch> ofPods = new ArrayList<>();

  private final Connections connections;
  private final Future<?> progress;

  /** Opens the watches and waits until the members have created them. */
  WatchCaches(Connections connections, int apiServers) {
    this.connections = connections;
    this.delays = new EventDelays(apiServers);
    List<ByteString> prefixes = cachedPrefixes();
    this.created = new CountDownLatch(apiServers * prefixes.size());
    connections
        .thread()
        .execute(
            () -> {
              for (int server = 0; server < apiServers; server++) {
                for (int i = 0; i < prefixes.size(); i++) {
                  open(server * prefixes.size() + i, prefixes.get(i));
                }
              }
            });
    if (!Await.opens(created, Duration.ofSeconds(CREATE_SECONDS_MAX))) {
      throw new HarnessException(created.getCount() + " watches weren't created; " + failure);
    }
    this.progress =
        connections
            .thread()
            .scheduleAtFixedRate(
                () -> ofPods.forEach(ResourceWatch::requestProgress),
                PROGRESS_MILLIS,
                PROGRESS_MILLIS,
                TimeUnit.MILLISECONDS);
  }

  /** Returns the prefixes of all resources that API servers cache. */
  static List<ByteString> cachedPrefixes() {
    List<ByteString> prefixes = new ArrayList<>();
    for (Resource resource : Resource.values()) {
      if (resource.isCached) {
        prefixes.add(resource.prefix());
      }
    }
    Resource.OTHERS.forEach(folder -> prefixes.add(Resource.prefix(folder)));
    return prefixes;
  }

  private void open(int connection, ByteString prefix) {
    ResourceWatch stream =
        new ResourceWatch(
            connections.of(connection),
            KeySpan.ofPrefix(prefix).watch(),
            this::receive,
            text -> failure = text);
    all.add(stream);
    if (prefix.equals(Resource.POD.prefix())) {
      ofPods.add(stream);
    }
  }

  private void receive(WatchMessage message) {
    if (message.isCreated()) {
      created.countDown();
    }
    for (long revision : message.revisions()) {
      delays.arrived(revision);
    }
  }

  EventDelays delays() {
    return delays;
  }

  /** @throws HarnessException if a watch has ended */
  void throwIfFailed() {
    if (!failure.isEmpty()) {
      throw new HarnessException(failure);
    }
  }

  @Override
  public void close() {
    progress.cancel(false);
    connections.thread().execute(() -> all.forEach(ResourceWatch::close));
  }
}
