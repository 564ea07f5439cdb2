package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCancelRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.AuthSettings;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Watchers of a deletion whose previous values exceed the memory for responses. */
class LargeRevisionTest {
  private static final int KEYS = 1000;
  private static final long DELETION = 3;

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final FakeHistory history = new FakeHistory();
  private final MemoryBudget memory = new MemoryBudget(1 << 20);
  private final WatchHub hub =
      new WatchHub(
          history,
          new WatchConfig(100, 32 << 10, 16 << 10, 1 << 20, 512 << 10, Duration.ofMinutes(1)),
          revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
          runtime.lane("hub"),
          Runnable::run,
          runtime::nanoTime,
          new ClientMemory(
              memory,
              MemoryBudget.UNLIMITED,
              MemoryBudget.UNLIMITED,
              ClientMemory.UNLIMITED.pool(),
              ClientMemory.UNLIMITED.rejections()));

  LargeRevisionTest() {
    writeAll(Optional.of("v".repeat(2000)));
  }

  private final class Client {
    final RecordingSink sink = new RecordingSink();
    final WatchStream stream = hub.newStream(sink);

    Client(WatchCreateRequest.Builder watch) {
      stream.open();
      send(WatchRequest.newBuilder().setCreateRequest(watch));
    }

    void send(WatchRequest.Builder request) {
      stream.onRequest(request.build(), auth -> Permissions.of(auth, null));
      runtime.runDueTasks();
    }

    void read(long responses) {
      sink.setCredit(responses);
      stream.onReady();
      runtime.runDueTasks();
    }

    List<Event> events() {
      return sink.responses.stream().flatMap(next -> next.getEventsList().stream()).toList();
    }

    WatchResponse last() {
      return sink.responses.get(sink.responses.size() - 1);
    }
  }

  private static WatchCreateRequest.Builder watch(String prefix) {
    return KeySpan.ofPrefix(prefix).watch().setPrevKv(true);
  }

  private RevisionEvents writeAll(Optional<String> value) {
    Map<String, Optional<String>> changes = new TreeMap<>();
    for (int i = 0; i < KEYS; i++) {
      changes.put("k%03d".formatted(i), value);
    }
    return history.write(changes);
  }

  private void deleteAll() {
    hub.onApplied(List.of(writeAll(Optional.empty())), DELETION);
    runtime.runDueTasks();
  }

  private Client stalledInsideRevision() {
    Client client = new Client(watch("k").setFragment(true));
    client.read(2);
    deleteAll();
    assertThat(client.last().getFragment()).isTrue();
    assertThat(memory.used()).isBetween(1L, memory.bytesMax() / 2);
    return client;
  }

  @Test
  void otherResponsesFollowTheLastFragment() {
    Client client = stalledInsideRevision();
    client.send(WatchRequest.newBuilder().setCreateRequest(watch("other")));
    client.send(
        WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
    hub.onApplied(List.of(history.put("other", "1")), DELETION + 1);
    runtime.runDueTasks();
    client.read(Long.MAX_VALUE);
    List<WatchResponse> responses = client.sink.responses;
    for (int i = 1; i < responses.size(); i++) {
      WatchChecker.checkOrder(responses.get(i - 1), responses.get(i));
    }
    assertThat(client.events())
        .map(FakeHistory::keyOf)
        .hasSize(KEYS + 1)
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(client.last().getWatchId()).isEqualTo(-1);
    assertThat(memory.used()).isZero();
  }

  @Test
  void compactionEndsTheFragments() {
    Client client = stalledInsideRevision();
    history.compact(history.put("other", "1").revision());
    assertCancelledInsideRevision(client);
    assertThat(client.last().getCompactRevision()).isEqualTo(DELETION + 1);
  }

  @Test
  void lossOfPermissionEndsTheFragments() {
    Client client = stalledInsideRevision();
    AuthSettings enabled = AuthSettings.newBuilder().setEnabled(true).build();
    history.setAuth(AuthState.of(enabled, new TreeMap<>(), new TreeMap<>()));
    assertCancelledInsideRevision(client);
  }

  private void assertCancelledInsideRevision(Client client) {
    client.read(Long.MAX_VALUE);
    List<WatchResponse> responses = client.sink.responses;
    assertThat(responses.get(responses.size() - 2).getFragment()).isTrue();
    assertThat(client.last().getCanceled()).isTrue();
    assertThat(memory.used()).isZero();
  }

  @Test
  void revisionThatCannotFitIsReportedAsCompacted() {
    Client client = new Client(watch("k"));
    Client keysOnly = new Client(watch("k").setPrevKv(false));
    deleteAll();
    assertThat(client.events().size()).isZero();
    assertThat(client.last().getCompactRevision()).isEqualTo(DELETION + 1);
    assertThat(client.last().getCancelReason()).contains("revision 3", "fragment");
    assertThat(keysOnly.last().getEventsCount()).isEqualTo(KEYS);
  }

  @Test
  void watchersWithoutFragmentsTakeTurnsWithTheMemory() {
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      clients.add(new Client(watch("k5")));
      clients.get(i).read(0);
    }
    deleteAll();
    for (Client client : clients) {
      assertThat(memory.used()).isLessThanOrEqualTo(memory.bytesMax());
      client.read(Long.MAX_VALUE);
    }
    assertThat(clients).map(client -> client.last().getEventsCount()).containsOnly(100);
    assertThat(memory.used()).isZero();
  }

  @Test
  void watchersOfFewKeysShareOnePassThatYieldsTheLane() {
    List<Client> clients = new ArrayList<>();
    for (int i = 100; i < KEYS; i += 30) {
      clients.add(new Client(watch("k" + i)));
    }
    hub.onApplied(List.of(), writeAll(Optional.empty()).revision());
    hub.runOnce();
    assertThat(history.reads()).isOne();
    assertThat(hub.core().position()).isEqualTo(DELETION - 1);
    runtime.runDueTasks();
    assertThat(history.reads()).isEqualTo(KEYS / 100);
    assertThat(clients).map(client -> client.events().size()).containsOnly(1);
  }

  @Test
  void cancelledWatchersOfStalledStreamAreNotRetained() {
    Client client = stalledInsideRevision();
    client.send(WatchRequest.newBuilder().setCreateRequest(watch("k").setStartRevision(1)));
    client.send(
        WatchRequest.newBuilder().setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(1)));
    assertThat(client.stream.unsynced).hasSize(1);
  }
}
