package io.balsa.kv.former;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.storage.rocksdb.state.View;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.nio.file.Path;
import java.util.StringJoiner;
import java.util.function.Function;

/** The state machines of the application that has written the library's samples. */
final class Application {
  private Application() {}

  public interface Greeting {
    @Query
    String text();
  }

  private static final class StoredGreeting implements Greeting, Savable<String> {
    private String text;

    StoredGreeting(String text) {
      this.text = text;
    }

    @Override
    public String text() {
      return text;
    }

    @Override
    public String save() {
      return text;
    }

    @Override
    public void load(String saved) {
      text = saved;
    }
  }

  /** Appends each command. A query returns a line for each, with its position. */
  static final class Journal extends RocksStateMachine<Bytes> {
    Journal(Path directory) {
      super(directory);
    }

    @Override
    protected Bytes apply(Batch db, Bytes command) {
      db.put(Bytes.ofLong(db.scan(Bytes.EMPTY, Bytes.EMPTY, 100).size()), command);
      return command;
    }

    @Override
    protected Bytes query(View db, Bytes query) {
      StringJoiner lines = new StringJoiner("\n");
      db.forEach(Bytes.EMPTY, (key, value) -> lines.add(key.getLong(0) + " " + value.toUtf8()));
      return Bytes.utf8(lines.toString());
    }
  }

  static Function<Path, StateMachine<Bytes>> greeting(String text) {
    return ReplicatedObject.hosting(Greeting.class, () -> new StoredGreeting(text));
  }

  static RaftServer.Builder server(Path dir, ManualRuntime runtime) {
    return RaftServer.builder("a", dir, "a=a")
        .network(new MemoryNetwork(runtime))
        .environment(runtime, Disk.ofSystemWithoutFlush())
        .logStore(log -> FileLogStore.at(log, 64 << 10))
        .replicas(1);
  }
}
