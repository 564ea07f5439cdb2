package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Since;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The imports of {@code docs/library/importing.md}, into a state on disk and into an object. */
@Timeout(120)
@Tag("slow")
class ImportTest {
  private final MemoryNetwork network = new MemoryNetwork();

  public interface Greeting {
    @Query
    String text();
  }

  record Saved(@Since(1) String text) {}

  static final class StoredGreeting implements Greeting, Savable<Saved> {
    private String text;

    StoredGreeting(String text) {
      this.text = text;
    }

    @Override
    public String text() {
      return text;
    }

    @Override
    public Saved save() {
      return new Saved(text);
    }

    @Override
    public void load(Saved saved) {
      text = saved.text();
    }
  }

  private static final class Accounts extends RocksStateMachine<Bytes> {
    Accounts(Path directory) {
      super(directory);
    }

    @Override
    protected Bytes apply(Batch db, Bytes account) {
      return db.get(account).orElseThrow();
    }
  }

  private RaftServer start(String name, Path directory) {
    RaftServer.Builder builder =
        RaftServer.builder(name, directory.resolve(name), "a=a,b=b").network(network);
    // example:import-declare
    builder.importedGroup("accounts", Accounts::new);
    builder.importedGroup(
        "greeting",
        ReplicatedObject.hosting(Greeting.class, () -> new StoredGreeting(""), Codec.json(), 1));
    // example:end
    return builder.start();
  }

  private static void importGreeting(RaftServer server, String oldText) {
    // example:import-object
    server.importGroup(
        "greeting",
        ReplicatedObject.hosting(
            Greeting.class, () -> new StoredGreeting(oldText), Codec.json(), 1));
    server.admin().awaitReady(Duration.ofMinutes(10));
    // example:end
  }

  private static void importAccounts(RaftServer server, List<Map<Bytes, Bytes>> pages) {
    // example:import-rows
    server.importGroup(
        "accounts",
        scratch -> {
          Accounts accounts = new Accounts(scratch);
          for (Map<Bytes, Bytes> page : pages) {
            accounts.load(db -> page.forEach(db::put));
          }
          return accounts;
        });
    // example:end
  }

  private static Accounts usedAccounts(Path scratch) {
    Accounts accounts = new Accounts(scratch);
    accounts.load(db -> db.put(Bytes.utf8("ann"), Bytes.ofLong(5)));
    var _ = accounts.apply(new EntryId(1, 1), Bytes.utf8("ann"));
    return accounts;
  }

  @Test
  void anotherHostServesTheImportedData(@TempDir Path directory) {
    try (RaftServer a = start("a", directory);
        RaftServer b = start("b", directory)) {
      a.admin().bootstrap();
      assertThatThrownBy(() -> a.importGroup("accounts", ImportTest::usedAccounts))
          .hasMessageContaining("has belonged to a group");
      importAccounts(
          a,
          List.of(
              Map.of(Bytes.utf8("ann"), Bytes.ofLong(5)),
              Map.of(Bytes.utf8("bob"), Bytes.ofLong(7))));
      importGreeting(a, "hello");
      a.admin().drain("a");
      a.admin().awaitReady(Duration.ofMinutes(1));

      assertThat(b.group("accounts").propose(Bytes.utf8("ann")).join()).isEqualTo(Bytes.ofLong(5));
      assertThat(ReplicatedObject.of(b.group("greeting"), Greeting.class).sync().text())
          .isEqualTo("hello");
      assertThat(directory.resolve("a/imports")).isEmptyDirectory();
    }
  }
}
