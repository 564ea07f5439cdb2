package io.balsa.kv.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.raft.transport.netty.NettyTransport;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The settings of a member follow its plans for memory and file descriptors. */
final class ResourcePlansTest {
  @Test
  void queuesAndCachesFollowTheFlag() {
    ServerConfig config = config("--balsa-memory=32MiB");
    MemoryPlan plan = config.memory();
    assertThat(plan.heapBytes()).isEqualTo(32 << 20);
    assertThat(config.raft().inboxBytesMax()).isEqualTo(plan.bytes(Part.RAFT_INBOX));
    assertThat(config.raft().entryCacheBytesMax()).isEqualTo(plan.bytes(Part.LOG_ENTRIES));
    assertThat(config.raft().uncommittedBytesMax()).isEqualTo(plan.bytes(Part.LOG_ENTRIES));
    assertThat(config.raft().inflightBytesMax()).isLessThan(plan.bytes(Part.SEND_QUEUES));
    assertThat(config.watch().liveQueueBytesMax()).isEqualTo(plan.bytes(Part.WATCH_QUEUE));
    assertThat(config.state().limits().valueCacheBytes()).isEqualTo(plan.valueCacheBytes());
  }

  @Test
  void moreMemoryThanTheJvmHasIsRefused() {
    assertThatThrownBy(() -> config("--balsa-memory=1000GiB"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("the JVM's heap has only");
  }

  @Test
  void clientsAndStrangersLeaveDescriptorsForTheMember() {
    for (int limit : List.of(1024, 4096, 65_536)) {
      DescriptorPlan plan = new DescriptorPlan(limit);
      assertThat(plan.clientConnections()).isGreaterThanOrEqualTo(256);
      int stateFiles = plan.stateFiles(MemoryPlan.DEFAULT);
      assertThat(stateFiles).isPositive();
      assertThat(limit - plan.clientConnections() - NettyTransport.STRANGERS_MAX - stateFiles)
          .isGreaterThanOrEqualTo(320);
    }
    assertThatThrownBy(() -> new DescriptorPlan(256)).hasMessageContaining("ulimit -n");
  }

  /** Each open file takes native memory, so the smallest members grew by about 4 MiB for each GiB of data. */
  @Test
  void smallMemberKeepsFewFilesOpenAlthoughItMayOpenMany() {
    DescriptorPlan ample = new DescriptorPlan(1 << 20);

    assertThat(ample.stateFiles(config("--balsa-memory=32MiB").memory())).isEqualTo(128);
    assertThat(ample.stateFiles(MemoryPlan.DEFAULT)).isEqualTo(KvStateConfig.UNLIMITED_OPEN_FILES);
  }

  private static ServerConfig config(String... flags) {
    return ServerConfig.of(Flags.parse(List.of(flags), new TreeMap<>()));
  }

  @Test
  void requestSizeIsHonouredOrRefused() {
    ServerConfig fitting = config("--balsa-memory=96MiB", "--max-request-bytes=" + (10 << 20));

    assertThat(fitting.clientPort().requestBytesMax()).isEqualTo(10 << 20);
    assertThatThrownBy(() -> config("--balsa-memory=96MiB", "--max-request-bytes=" + (32 << 20)))
        .hasMessageContainingAll("--max-request-bytes", "BALSA_HEAP");
    assertThatThrownBy(() -> config("--max-request-bytes=" + (64 << 20)))
        .hasMessageContainingAll("--max-request-bytes", "" + (60 << 20));
  }
}
