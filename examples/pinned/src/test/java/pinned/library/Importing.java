package pinned.library;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The code of docs/library/importing.md. */
final class Importing {
  interface Greeting {
    @Query
    String text();
  }

  record StoredGreeting(String text) implements Greeting {}

  static final class Accounts extends RocksStateMachine<Bytes> {
    Accounts(Path directory) {
      super(directory);
    }

    @Override
    protected Bytes apply(Batch db, Bytes account) {
      return db.get(account).orElseThrow();
    }
  }

  static void declare(RaftServer.Builder builder) {
    builder.importedGroup("accounts", Accounts::new);
    builder.importedGroup(
        "greeting",
        ReplicatedObject.hosting(Greeting.class, () -> new StoredGreeting(""), Codec.json(), 1));
  }

  static void importObject(RaftServer server, String oldText) {
    server.importGroup(
        "greeting",
        ReplicatedObject.hosting(
            Greeting.class, () -> new StoredGreeting(oldText), Codec.json(), 1));
    server.admin().awaitReady(Duration.ofMinutes(10));
  }

  static void importRows(RaftServer server, List<Map<Bytes, Bytes>> pages) {
    server.importGroup(
        "accounts",
        scratch -> {
          Accounts accounts = new Accounts(scratch);
          for (Map<Bytes, Bytes> page : pages) {
            accounts.load(db -> page.forEach(db::put));
          }
          return accounts;
        });
  }
}
