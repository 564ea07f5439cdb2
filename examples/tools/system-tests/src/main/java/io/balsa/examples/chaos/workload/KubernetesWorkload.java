package io.balsa.examples.chaos.workload;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.WatchCall;
import io.balsa.examples.chaos.watch.WatchRange;
import io.balsa.examples.chaos.watch.WatchSession;
import io.balsa.examples.chaos.workload.ReflectorStep.Listed;
import io.balsa.examples.chaos.workload.ReflectorStep.Watched;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * The calls of Kubernetes' API servers. The first clients are reflectors, which list and watch all objects. The other
 * clients are controllers: they update objects on condition that the revision is still the one in their cache, which is
 * often outdated.
 */
public final class KubernetesWorkload implements Workload {
  /** The prefixes of the keys, one per resource. */
  private static final List<String> PREFIXES = List.of("/registry/pods/", "/registry/leases/");

  private static final int OBJECTS = 8;
  private static final int PAGE_SIZE = 3;
  private static final int RETRIES_MAX = 3;
  private static final int WATCH_MILLIS_MAX = 4_000;

  /** One client in this many is a reflector. */
  private static final int CLIENTS_PER_REFLECTOR = 4;

  /** The revision of each object that each controller knows; 0 if the object doesn't exist. */
  private final Map<Integer, Map<String, Long>> caches = new ConcurrentHashMap<>();

  /** The revision at which each reflector's next watch starts. A reflector without an entry must list the objects first. */
  private final Map<Integer, Long> positions = new ConcurrentHashMap<>();

  /** The highest revision that each reflector's cache has reached. Its next list must not be older. */
  private final Map<Integer, Long> reached = new ConcurrentHashMap<>();

  /** Returns whether the key belongs to this workload. Every run also writes other keys. */
  public static boolean isObject(String key) {
    return PREFIXES.stream().anyMatch(key::startsWith);
  }

  /** The value of an update, which contains the revision that it replaces. */
  static String value(String unique, long replacedRevision) {
    return unique + "@" + replacedRevision;
  }

  /** Returns the revision that the update with this value was meant to replace; 0 for a creation. */
  public static long replacedRevision(String value) {
    return Long.parseLong(value.substring(value.indexOf('@') + 1));
  }

  @Override
  public List<WatchRange> watches() {
    return PREFIXES.stream().map(KubernetesWorkload::range).toList();
  }

  private static WatchRange range(String prefix) {
    return new WatchRange(prefix, end(prefix), true, true, true, true);
  }

  /** Returns the key after all keys with this prefix, which must end in a slash. */
  private static String end(String prefix) {
    return prefix.substring(0, prefix.length() - 1) + "0";
  }

  @Override
  public void step(Client client) {
    if (client.number() % CLIENTS_PER_REFLECTOR != 0) {
      update(client);
      return;
    }
    String prefix = PREFIXES.get(client.number() / CLIENTS_PER_REFLECTOR % PREFIXES.size());
    Long position = positions.get(client.number());
    if (position == null) {
      list(client, prefix);
    } else {
      watch(client, prefix, position);
    }
  }

  /** Updates, creates or deletes an object. After a conflict, repeats the update with the current revision. */
  private void update(Client client) {
    String key =
        PREFIXES.get(client.random().nextInt(PREFIXES.size()))
            + "default/object-"
            + client.random().nextInt(OBJECTS);
    boolean deletes = client.random().nextInt(6) == 0;
    Map<String, Long> cache = caches.computeIfAbsent(client.number(), n -> new HashMap<>());
    for (int i = 0; i < RETRIES_MAX; i++) {
      long known = cache.getOrDefault(key, 0L);
      RequestOp change =
          deletes && known != 0
              ? Ops.delete(key)
              : Ops.put(key, value(client.uniqueValue(), known));
      Optional<TxnResponse> response =
          client.call(
              KvRequest.txn(
                  List.of(Ops.modIs(key, known)), List.of(change), List.of(Ops.get(key))));
      if (response.isEmpty()) {
        return;
      }
      if (response.get().getSucceeded()) {
        cache.put(key, change.hasRequestPut() ? response.get().getHeader().getRevision() : 0L);
        return;
      }
      List<KeyValue> current = response.get().getResponses(0).getResponseRange().getKvsList();
      cache.put(key, current.isEmpty() ? 0L : current.get(0).getModRevision());
    }
  }

  private void list(Client client, String prefix) {
    long revisionMin = reached.getOrDefault(client.number(), 0L);
    boolean isStreamed = client.random().nextBoolean();
    client
        .record(
            "list",
            Map.of("prefix", prefix),
            new ReflectorStep.ListObjects(prefix, revisionMin),
            true,
            member -> isStreamed ? stream(member, prefix) : pages(member, prefix),
            response -> Map.of("rev", response.revision()))
        .ifPresent(listed -> {
          reached.put(client.number(), listed.revision());
          positions.put(client.number(), listed.revision() + 1);
        });
  }

  private static Listed stream(MemberCalls member, String prefix) {
    Map<String, Version> objects = new HashMap<>();
    long revision = 0;
    Iterator<io.balsa.kv.proto.RangeStreamResponse> chunks =
        member.kv().rangeStream(request(prefix, prefix).build());
    while (chunks.hasNext()) {
      RangeResponse chunk = chunks.next().getRangeResponse();
      add(chunk, objects);
      revision = Math.max(revision, chunk.getHeader().getRevision());
    }
    return new Listed(revision, objects);
  }

  /** Requests all pages after the first one at the revision of the first page. */
  private static Listed pages(MemberCalls member, String prefix) {
    Map<String, Version> objects = new HashMap<>();
    RangeResponse page = member.kv().range(request(prefix, prefix).setLimit(PAGE_SIZE).build());
    long revision = page.getHeader().getRevision();
    add(page, objects);
    while (page.getMore()) {
      String last = page.getKvs(page.getKvsCount() - 1).getKey().toStringUtf8();
      page =
          member
              .kv()
              .range(
                  request(prefix, last + "\0").setLimit(PAGE_SIZE).setRevision(revision).build());
      add(page, objects);
    }
    return new Listed(revision, objects);
  }

  private static RangeRequest.Builder request(String prefix, String from) {
    return KeySpan.ofPrefix(prefix).range().setKey(ByteString.copyFromUtf8(from));
  }

  private static void add(RangeResponse page, Map<String, Version> objects) {
    for (KeyValue kv : page.getKvsList()) {
      objects.put(kv.getKey().toStringUtf8(), Version.of(kv));
    }
  }

  /** Watches for a few seconds. The next watch continues on the same or another member. */
  private void watch(Client client, String prefix, long startRevision) {
    MemberCalls member = client.member();
    WatchSession session = new WatchSession(member.member().name(), range(prefix), startRevision);
    Duration time = Duration.ofMillis(client.random().nextInt(WATCH_MILLIS_MAX));
    var _ =
        client.record(
            "watch",
            Map.of("prefix", prefix, "start", startRevision),
            new ReflectorStep.Watch(prefix, startRevision),
            true,
            called -> watched(called, session, time, client.clock()),
            response -> Map.of("next", response.session().next()));
    reached.put(client.number(), session.next() - 1);
    boolean isCompacted = session.responses().stream().anyMatch(r -> r.compactRevision() > 0);
    if (isCompacted || client.random().nextInt(10) == 0) {
      positions.remove(client.number());
    } else {
      positions.put(client.number(), session.next());
    }
  }

  private static Watched watched(
      MemberCalls member, WatchSession session, Duration time, LongSupplier clock) {
    try (WatchCall call = WatchCall.open(member, session, clock)) {
      var _ = call.awaitEnd(time);
    }
    return new Watched(session);
  }
}
