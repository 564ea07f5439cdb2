package io.balsa.examples.chaos.probe;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reads from one member on its own thread until the cluster is closed, as root and as each intruder. While the member is down, the
 * calls wait for its port, so they arrive in its first moments.
 */
public final class Probe {
  private static final Duration PAUSE = Duration.ofMillis(150);
  private static final Duration JSON_TIMEOUT = Duration.ofMillis(500);

  /** The number of calls whose headers are sent while their requests are held back, for a few seconds each. */
  private static final int HELD_MAX = 8;

  private static final String JSON_RANGE =
      "{\"key\":\"AA==\",\"range_end\":\"AA==\",\"limit\":1,\"serializable\":true}";
  private static final String JSON_WATCH =
      "{\"create_request\":{\"key\":\"AA==\",\"range_end\":\"AA==\"}}";

  private final Cluster cluster;
  private final MemberCalls calls;
  private final ClusterMember member;
  private final Revisions revisions;
  private final List<Intruder> intruders;
  private final SplittableRandom random = new SplittableRandom();
  private final Deque<Runnable> held = new ArrayDeque<>();

  public Probe(Cluster cluster, MemberCalls calls, Revisions revisions, List<Intruder> intruders) {
    this.cluster = cluster;
    this.calls = calls;
    this.member = calls.member();
    this.revisions = revisions;
    this.intruders = List.copyOf(intruders);
  }

  public void start() {
    Thread thread = new Thread(this::run, "probe-" + member.name());
    thread.setDaemon(true);
    thread.start();
  }

  private void run() {
    while (!cluster.isClosed()) {
      if (cluster.members().contains(member)) {
        calls.reconnect();
        readAsRoot();
        if (!intruders.isEmpty()) {
          intrude(intruders.get(random.nextInt(intruders.size())));
        }
      } else {
        revisions.requireCatchUp(member);
      }
      Await.pause(PAUSE);
    }
  }

  private void readAsRoot() {
    boolean watches = random.nextInt(40) == 0;
    Read<?, ?> read = watches ? Read.WATCH : Read.SERIALIZABLE;
    long known = revisions.of(member);
    read.open(
            calls.channel(),
            revision -> {
              if (revision > 0) {
                // The events of a new watch must come after the member's known revision, so
                // subtract 1.
                revisions.check(member, read.name(), known, watches ? revision - 1 : revision);
              }
            },
            () -> {})
        .run();
  }

  private void intrude(Intruder intruder) {
    Read<?, ?> read = Read.KINDS.get(random.nextInt(Read.KINDS.size()));
    boolean holds = random.nextInt(3) == 0;
    String name = read.name() + (holds ? " (held)" : "");
    Channel channel = ClientInterceptors.intercept(calls.anonymousChannel(), intruder.token());
    AtomicLong known = new AtomicLong();
    Runnable request =
        read.open(
            channel,
            revision -> intruder.answered(member, name, known.get(), revision),
            intruder::refused);
    Runnable send =
        () -> {
          known.set(revisions.of(member));
          request.run();
        };
    if (!holds) {
      send.run();
      return;
    }
    held.addLast(send);
    if (held.size() > HELD_MAX) {
      held.removeFirst().run();
    }
    intrudeWithJson(intruder);
  }

  private void intrudeWithJson(Intruder intruder) {
    boolean watches = random.nextBoolean();
    String path = watches ? "/v3/watch" : "/v3/kv/range";
    long known = revisions.of(member);
    HttpURLConnection connection = member.http(path, JSON_TIMEOUT);
    try {
      connection.setDoOutput(true);
      intruder.token().get().ifPresent(t -> connection.setRequestProperty("Authorization", t));
      connection
          .getOutputStream()
          .write((watches ? JSON_WATCH : JSON_RANGE).getBytes(StandardCharsets.UTF_8));
      var body = new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8);
      String first = new BufferedReader(body).readLine();
      JsonObject message = JsonParser.parseString(first == null ? "{}" : first).getAsJsonObject();
      JsonObject response = message.has("result") ? message.getAsJsonObject("result") : message;
      boolean isCanceled = response.has("canceled") && response.get("canceled").getAsBoolean();
      if (response.has("header") && !isCanceled) {
        intruder.answered(member, path, known, revisionOfFirstKey(response));
      }
    } catch (IOException | JsonParseException e) {
      return; // The member is down or slow, or has refused the call.
    } finally {
      connection.disconnect();
    }
  }

  /** Returns 0 if the response contains no key. */
  private static long revisionOfFirstKey(JsonObject response) {
    return response.has("kvs")
        ? response.getAsJsonArray("kvs").get(0).getAsJsonObject().get("mod_revision").getAsLong()
        : 0;
  }
}
