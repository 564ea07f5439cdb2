package io.balsa.kv.kept;

import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The commands that a stopped member has to replay, and the state that they lead to. A running member adds commands of its own, so
 * its hash can't be compared.
 */
record LogTail(Set<KvCommand.BodyCase> kinds, Checkpoint end) {
  /** Replays the log, which changes the directory. */
  static LogTail replay(Path dataDir) {
    Path files = DataDirectory.filesIn(dataDir);
    try (LogStore log = FileLogStore.at(files.resolve("log"), StoreMember.SEGMENT_BYTES);
        KvStateMachine state = KvStateMachine.open(files.resolve("state"), KvStateConfig.DEFAULT)) {
      long last = log.open(GroupId.DEFAULT).lastIndex();
      List<Entry> entries =
          log.read(GroupId.DEFAULT, state.lastApplied().index() + 1, last + 1, Long.MAX_VALUE);
      List<Entry> commands =
          entries.stream().filter(entry -> entry.kind() == Entry.Kind.COMMAND).toList();
      var _ = state.applyAll(commands, entries.get(entries.size() - 1).id());
      return new LogTail(
          commands.stream()
              .map(command -> CommandCodec.decode(command.payload()).getBodyCase())
              .collect(Collectors.toSet()),
          Checkpoint.of(state));
    }
  }

  List<String> describe() {
    return List.of(
        "index " + end.index(),
        "revision " + end.revision(),
        "hash " + Long.toHexString(end.hash()));
  }
}
