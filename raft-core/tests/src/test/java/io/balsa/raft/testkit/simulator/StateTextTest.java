package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Reports show what a command has changed, also in a large state. */
class StateTextTest {
  private record Described(String describeState) implements StateMachine<String> {
    @Override
    public String apply(EntryId id, Bytes command) {
      return "";
    }

    @Override
    public Snapshot capture() {
      return sink -> sink.writeUTF(describeState);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  /** A counter, followed by 100 elements of which one has another value. */
  private static Described state(int count, int changed, String value) {
    return new Described(
        IntStream.range(0, 100)
            .mapToObj(i -> "job " + i + "=" + (i == changed ? value : "waiting"))
            .collect(Collectors.joining(", ", "State[count=" + count + ", jobs={", "}]")));
  }

  @Test
  void excerptShowsTheOnlyDifference() {
    assertThat(StateText.ofSteps(state(7, 50, "waiting"), state(7, 50, "running")))
        .containsExactly(
            "State[count=7, jobs={ … 790 equal characters … "
                + "job 50=waiting, job 51=waiting, … 768 equal characters …",
            "State[count=7, jobs={ … 790 equal characters … "
                + "job 50=running, job 51=waiting, … 768 equal characters …");
  }

  @Test
  void excerptShowsDistantDifferences() {
    List<String> texts = StateText.ofSteps(state(7, 50, "waiting"), state(8, 50, "running"));
    assertThat(texts.get(0)).startsWith("State[count=7, ").contains(" job 50=waiting, ");
    assertThat(texts.get(1)).startsWith("State[count=8, ").contains(" job 50=running, ");
    assertThat(texts).allMatch(text -> text.length() < 150);
  }

  @Test
  void excerptShowsAnElementAtAnotherPosition() {
    List<String> jobs = IntStream.range(0, 100).mapToObj(i -> "Job[id=" + i + ", by=[]]").toList();
    List<String> moved = new ArrayList<>(jobs);
    moved.add(moved.remove(50));
    assertThat(StateText.of(List.of(new Described("" + jobs), new Described("" + moved))))
        .containsExactly(
            "[ … 940 equal characters … "
                + "Job[id=50, by=[]], Job[id=51, by=[]], … 910 equal characters … ]",
            "[ … 940 equal characters … "
                + "Job[id=51, by=[]], … 912 equal characters … Job[id=50, by=[]]]");
  }

  @Test
  void excerptOfManyDifferencesSaysThatThereAreMore() {
    List<String> texts = StateText.ofSteps(state(7, 0, ""), new Described("x".repeat(5_000)));
    assertThat(texts)
        .allMatch(text -> text.length() < 600)
        .allMatch(text -> text.endsWith(" more characters …"));
  }

  @Test
  void excerptOfEqualStatesIsTheBeginning() {
    List<String> texts = StateText.ofSteps(state(7, 50, "waiting"), state(7, 50, "waiting"));
    assertThat(texts)
        .allMatch(text -> text.startsWith("State[count=7, jobs={job 0=waiting, job 1=waiting, "))
        .allMatch(text -> text.endsWith(" more characters …"));
  }
}
