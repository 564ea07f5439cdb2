package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The sessions of removed and crashed processes end before they expire, which takes a minute. */
@Timeout(40)
final class AbandonedSessionTest {

  private static final class Process {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedCounter counter = objects.addCounter("counter");
  }

  @Test
  void removedMemberLosesItsSession() throws Exception {
    List<Process> processes = Stream.generate(Process::new).limit(3).toList();
    try (MemoryGroup<SessionResult<Bytes>> group =
        new MemoryGroup<>(processes.stream().map(process -> process.objects).toList())) {
      for (int i = 0; i < processes.size(); i++) {
        processes.get(i).objects.connect(group.node(i)).join();
      }
      Outcome<?> removal = group.node(1).removeMember(group.node(0).status().self()).join();
      assertThat(removal).isInstanceOf(Outcome.Committed.class);
      while (processes.get(1).objects.machine().sessions().containsValue("n0")) {
        assertThat(processes.get(1).counter.add(1).get(30, TimeUnit.SECONDS)).isPositive();
      }
    }
  }

  @Test
  void restartedProcessClosesItsPreviousSession() throws Exception {
    Process process = new Process();
    try (MemoryGroup<SessionResult<Bytes>> group = new MemoryGroup<>(List.of(process.objects))) {
      RaftNode<SessionResult<Bytes>> node = group.node(0);
      ObjectsMachine machine = process.objects.machine();
      RaftSession<Bytes> previous = RaftSession.open(node).join();
      Bytes declaration = ObjectsMachine.encodeOwner(previous.id(), "n0");
      assertThat(previous.propose(declaration).join()).isEqualTo(Bytes.EMPTY);
      assertThat(machine.sessions()).containsEntry(previous.id(), "n0");

      process.objects.connect(node).join();

      while (machine.sessions().containsKey(previous.id())) {
        assertThat(process.counter.add(1).get(30, TimeUnit.SECONDS)).isPositive();
      }
      assertThat(machine.sessions()).hasSize(1).containsValue("n0");
      previous.abandon();
    }
  }
}
