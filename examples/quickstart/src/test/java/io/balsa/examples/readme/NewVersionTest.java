package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Since;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades the account of docs/library/new-versions.md, which contains the code between the markers. */
@Tag("slow")
class NewVersionTest {
  // example:second-release
  public interface Account {
    Receipt deposit(long amount);

    @Since(2)
    long openDispute();
  }

  public record Receipt(long balance, @Since(2) Optional<Instant> time) {}

  static class Balance implements Account, Savable<Balance.State> {
    record State(long balance, @Since(2) long nextDispute) {}

    private final ObjectContext context;
    private long balance;
    private long nextDispute = 1;

    Balance(ObjectContext context) {
      this.context = context;
    }

    @Override
    public Receipt deposit(long amount) {
      if (amount < 0 && context.version() >= 2) { // Version 1 accepted this by mistake.
        throw new IllegalArgumentException("the amount is negative");
      }
      balance += amount;
      return new Receipt(balance, Optional.of(context.time()));
    }

    @Override
    public long openDispute() {
      return nextDispute++;
    }

    @Override
    public State save() {
      return new State(balance, nextDispute);
    }

    @Override
    public void load(State saved) {
      balance = saved.balance();
      nextDispute = saved.nextDispute();
    }
  }

  // example:end

  interface FirstAccount {
    record Receipt(long balance) {}

    Receipt deposit(long amount);
  }

  static class FirstBalance implements FirstAccount, Savable<FirstBalance.State> {
    record State(long balance) {}

    private long balance;

    @Override
    public FirstAccount.Receipt deposit(long amount) {
      balance += amount;
      return new FirstAccount.Receipt(balance);
    }

    @Override
    public State save() {
      return new State(balance);
    }

    @Override
    public void load(State saved) {
      balance = saved.balance();
    }
  }

  private static RaftServer start(Path dir, int release) {
    RaftServer.Builder builder =
        RaftServer.builder("n1", dir, "n1=n1").network(new MemoryNetwork());
    if (release == 1) {
      return builder
          .group(
              "account",
              ReplicatedObject.hosting(FirstAccount.class, FirstBalance::new, Codec.json(), 1))
          .start();
    }
    // example:second-version
    var accounts = ReplicatedObject.hosting(Account.class, Balance::new, Codec.json(), 2);
    builder.group("account", accounts);
    // example:end
    return builder.start();
  }

  private static Account account(RaftServer server) {
    return ReplicatedObject.of(server.group("account"), Account.class).sync();
  }

  @Test
  void changesBeginAtTheFinalization(@TempDir Path dir) {
    try (RaftServer server = start(dir, 1)) {
      server.admin().bootstrap();
      account(server).deposit(-30);
    }
    try (RaftServer server = start(dir, 2)) {
      Account account = account(server);
      assertThat(account.deposit(-1)).isEqualTo(new Receipt(-31, Optional.empty()));
      assertThatThrownBy(account::openDispute).hasMessageContaining("requires version 2");

      server.admin().finalizeUpgrade();

      assertThatThrownBy(() -> account.deposit(-1)).hasMessage("the amount is negative");
      assertThat(account.deposit(31).time()).isPresent();
      assertThat(account.openDispute()).isEqualTo(1);
    }
  }
}
