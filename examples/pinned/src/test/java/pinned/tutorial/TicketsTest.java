package pinned.tutorial;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.testkit.SimCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TicketsTest {
  @Test
  void noTicketIsHandedOutTwice() {
    SimCluster.runFresh(2, cluster -> {
      List<Long> drawn = new ArrayList<>();
      cluster.startHosts(host -> host.group("tickets", ReplicatedObject.hosting(Tickets.class, TicketCounter::new)));
      cluster.startClient("customer", process -> {
        Tickets tickets = ReplicatedObject.of(process.client().group("tickets"), Tickets.class).sync();
        process.repeat(Duration.ofMillis(200), () -> drawn.add(tickets.next()));
      });
      cluster.runWithFaults();
      assertThat(drawn).doesNotHaveDuplicates();
    });
  }
}
