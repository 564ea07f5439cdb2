package io.balsa.raft.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.EventSink.Published;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.io.DataInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class CommandContextTest {
  private final Publisher publisher = new Publisher();
  private final SessionStateMachine<String> machine =
      new SessionStateMachine<>(publisher, ResultCodec.UTF8);

  private static final class Publisher implements StateMachine<String>, EventSink {
    final List<String> events = new ArrayList<>();
    private @Nullable CommandContext context;

    CommandContext context() {
      return Objects.requireNonNull(context);
    }

    @Override
    public void attach(CommandContext value) {
      context = value;
    }

    @Override
    public String apply(EntryId id, Bytes command) {
      context().publish(command, Bytes.ofLong(context().time().toEpochMilli()));
      if (command.isEmpty()) {
        throw new CommandRefusedException("empty");
      }
      return "";
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}

    @Override
    public void onApplied(EntryId through, List<Published> published) {
      published.forEach(each ->
          events.add(each.index() + " " + each.key().toUtf8() + " " + each.value().getLong(0)));
    }

    @Override
    public void onLoaded(EntryId through) {}

    @Override
    public void onVersion(int finalized) {}
  }

  private static Entry entry(long index, String command) {
    return Entry.command(
            new EntryId(1, index), SessionStateMachine.withoutSession(Bytes.utf8(command)))
        .withTime(100 * index);
  }

  @Test
  void callerNeedsADeclaration() {
    assertThatThrownBy(publisher.context()::caller).hasMessageContaining("callersSince");
  }

  @Test
  void contextFollowsTheCommandsOfABatchAndEndsWithIt() {
    machine.publishTo(publisher);
    var _ =
        machine.applyAll(List.of(entry(1, "a"), entry(2, ""), entry(3, "c")), new EntryId(1, 3));

    assertThat(publisher.events).containsExactly("1 a 100", "3 c 300");
    assertThatThrownBy(publisher.context()::time)
        .hasMessageContaining("only available within a command");
  }
}
