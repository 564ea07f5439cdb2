package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The reload at a finalization, in a heap that is nearly full. */
final class ReloadMemoryTest {
  private Runnable onLoad = () -> {};
  private final LocalReplica replica =
      new LocalReplica(
          ReplicatedObject.hosting(Counter.class, () -> new Total(), Codec.json(), 2), 1);

  interface Counter {
    long add(long amount);

    @Query
    long calls();
  }

  record State(long total, @Since(2) long calls) {}

  final class Total implements Counter, Savable<State> {
    private State state = new State(0, 0);

    @Override
    public long add(long amount) {
      state = new State(state.total() + amount, state.calls() + 1);
      return state.total();
    }

    @Override
    public long calls() {
      return state.calls();
    }

    @Override
    public State save() {
      return state;
    }

    @Override
    public void load(State saved) {
      onLoad.run();
      state = saved;
    }
  }

  @Test
  void objectSurvivesARehearsalWithoutMemory() {
    Counter counter = replica.client(Counter.class);
    counter.add(5);
    onLoad = ReloadMemoryTest::exhaustHeap;

    assertThatThrownBy(replica.machine::rehearseFinalization)
        .hasRootCauseInstanceOf(OutOfMemoryError.class);

    assertThat(counter.add(1)).isEqualTo(6);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newFieldsBeginAlthoughTheHeapHasFilledUpSinceTheRehearsal(boolean isWrapped) {
    Counter counter = replica.client(Counter.class);
    counter.add(5);
    onLoad =
        () -> {
          onLoad = () -> {};
          OutOfMemoryError error = new OutOfMemoryError("expected by the test");
          if (isWrapped) {
            throw new IllegalArgumentException(error);
          }
          throw error;
        };

    replica.finalizeVersion(2);

    assertThat(counter.calls()).isZero();
    assertThat(counter.add(1)).isEqualTo(6);
  }

  record Note(String text, @Since(2) int reads) {}

  record Shelf(Map<String, List<Note>> notes) {}

  @Test
  void copyLacksTheNewFieldsAndSharesOnlyImmutableParts() {
    List<Note> notes = List.of(new Note("unread", 0), new Note("read", 3));
    ValueType type = new ValueType.Factory(Codec.json(), Map.of()).of(Shelf.class, "the state");

    Shelf copy = (Shelf) type.copyAsOf(new Shelf(Map.of("me", notes)), 1);

    List<Note> copies = copy.notes().values().iterator().next();
    assertThat(copies).containsExactly(new Note("unread", 0), new Note("read", 0));
    assertThat(copies.get(1).text()).isSameAs(notes.get(1).text());
    assertThat(copies.remove(0)).isSameAs(notes.get(0));
  }

  /** Causes a real {@link OutOfMemoryError}, before which the garbage collector clears all soft references. */
  private static void exhaustHeap() {
    assertThat(new long[(int) (Runtime.getRuntime().maxMemory() / Long.BYTES)]).isEmpty();
  }
}
