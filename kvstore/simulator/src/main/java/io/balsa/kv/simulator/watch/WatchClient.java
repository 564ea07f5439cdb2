package io.balsa.kv.simulator.watch;

import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.WatchCancelRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Several watches on one stream. When the stream ends, they resume on a new one, as in etcd's client. */
final class WatchClient implements Receiver<WatchResponse> {

  private static final long RECONNECT_NANOS = 100 * World.MILLI;

  private final World world;
  private final SimClient client;

  // The watches that are being created. The start revision of each request is the one at which the
  // watch would resume.
  private final Deque<WatchCreateRequest.Builder> creating = new ArrayDeque<>();
  private final Map<Long, WatchCreateRequest.Builder> active = new TreeMap<>();

  private SimCall stream;

  WatchClient(World world, SimClient client) {
    this.world = world;
    this.client = client;
    this.stream = client.open(Rpc.WATCH, this);
  }

  SimCall stream() {
    return stream;
  }

  int size() {
    return creating.size() + active.size();
  }

  List<Long> ids() {
    return List.copyOf(active.keySet());
  }

  void watch(WatchCreateRequest request) {
    creating.add(request.toBuilder());
    stream.send(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  void cancel(long id) {
    stream.send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  void requestProgress() {
    stream.send(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }

  @Override
  public void onResponse(WatchResponse response) {
    long id = response.getWatchId();
    long next = response.getHeader().getRevision() + 1;
    if (response.getCreated()) {
      WatchCreateRequest.Builder request = creating.remove();
      active.put(id, request.getStartRevision() == 0 ? request.setStartRevision(next) : request);
    }
    if (response.getCanceled()) {
      active.remove(id);
    } else if (id < 0) {
      active.values().forEach(request -> request.setStartRevision(next));
    } else if (!response.getCreated() && !response.getFragment()) {
      int events = response.getEventsCount();
      Objects.requireNonNull(active.get(id))
          .setStartRevision(
              events == 0 ? next : response.getEvents(events - 1).getKv().getModRevision() + 1);
    }
  }

  @Override
  public void onClose(CallStatus status) {
    world.after(RECONNECT_NANOS, this::resume);
  }

  private void resume() {
    List<WatchCreateRequest.Builder> all = new ArrayList<>(active.values());
    all.addAll(creating);
    active.clear();
    creating.clear();
    stream = client.open(Rpc.WATCH, this);
    all.forEach(request -> watch(request.build()));
  }
}
