package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Range responses of several megabytes, which are sent in pieces. */
@Tag("slow")
final class LongResponseTest {
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(MemberClient.ZERO).setRangeEnd(MemberClient.ZERO).build();
  private static final int BYTES = 24 << 20;

  @TempDir private Path dir;
  private final List<ByteString> values = new ArrayList<>();
  private Cluster cluster;
  private MemberClient client;

  @BeforeEach
  void fill() throws Exception {
    cluster = TestClusters.start(dir, 1);
    client = new MemberClient(cluster, 0);
    Random random = new Random(1);
    for (long total = 0; total < BYTES; total += values.get(values.size() - 1).size()) {
      byte[] value = new byte[random.nextInt(1 << (10 + random.nextInt(11)))];
      random.nextBytes(value);
      ByteString key = ByteString.copyFromUtf8(String.format("%05d", values.size()));
      values.add(ByteString.copyFrom(value));
      PutRequest put =
          PutRequest.newBuilder().setKey(key).setValue(values.get(values.size() - 1)).build();
      var _ = client.kv().put(put);
    }
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private boolean isComplete(RangeResponse response) {
    return response.getKvsList().stream().map(KeyValue::getValue).toList().equals(values);
  }

  private String metrics() {
    try (var page = URI.create(cluster.member(0).clientUrl() + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> pool.getName().equals("direct"))
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }

  @Test
  void responseIsCompleteFromTheStoreAndFromTheCache() {
    assertThat(isComplete(client.kv().range(ALL))).isTrue();
    assertThat(isComplete(client.kv().range(ALL))).isTrue();
  }

  @Test
  void metricShowsThatResponseIsCached() {
    String cachedRanges = "balsa_cache_bytes{kind=\"ranges\"} ";
    assertThat(metrics()).contains(cachedRanges + "0");
    for (int key = 0; key < 1000; key++) {
      var _ = client.put("small/" + key, "v");
    }
    assertThat(client.kv().range(ALL).getKvsCount()).isEqualTo(values.size() + 1000);
    assertThat(metrics()).contains(cachedRanges).doesNotContain(cachedRanges + "0");
  }

  @Test
  void unreadResponseIsNotCopiedAndCanBeCancelled() throws Exception {
    long before = directBytes();
    CompletableFuture<Void> started = new CompletableFuture<>();
    ClientCall<RangeRequest, RangeResponse> unread =
        client.channel().newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
    unread.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            started.complete(null);
          }
        },
        new Metadata());
    unread.sendMessage(ALL);
    unread.halfClose();
    started.get(30, TimeUnit.SECONDS);
    assertThat(directBytes() - before).isLessThan(BYTES / 2);

    String noMemory = "balsa_client_memory_bytes{kind=\"responses\"} 0";
    assertThat(metrics()).doesNotContain(noMemory);
    unread.cancel("enough", null);
    cluster.await(() -> metrics().contains(noMemory));
    assertThat(isComplete(client.kv().range(ALL))).isTrue();
  }
}
