package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(40)
final class RemoteObjectsTest {
  private static final class Process {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedMap<String, Long> map = objects.addMap("map", String.class, Long.class);
    final ReplicatedObject<CounterOperations> jobs =
        objects.add("jobs", CounterOperations.class, new CounterState());
  }

  @Test
  void clientCallsListensAndWorks() throws Exception {
    Process member = new Process();
    Process remote = new Process();
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    remote.map.setListener((key, value) -> events.add(key + "=" + value.orElse(0L)));
    try (var group = new MemoryGroup<>(List.of(member.objects));
        RaftClient client = RaftClient.connect(group.network().dialer(), "n0")) {
      member.objects.connect(group.node(0)).get();
      member.objects.serve(ClientService.on(group.node(0).transport()));
      remote.objects.connect(client).get();

      remote.map.put("a", 1L).get();
      assertThat(remote.map.get("a").get()).contains(1L);
      assertThat(events.take()).isEqualTo("a=1");
      member.map.remove("a").get();
      assertThat(events.take()).isEqualTo("a=0");

      remote.jobs.whenever(jobs -> jobs.get() > 0, jobs -> events.add("left " + jobs.add(-1)));
      for (int i = 0; i < 2; i++) {
        member.jobs.sync().add(1);
        assertThat(events.take()).isEqualTo("left 0");
      }
      assertThatThrownBy(() -> remote.jobs.local().get()).hasMessageContaining("no replica");
    }
  }
}
