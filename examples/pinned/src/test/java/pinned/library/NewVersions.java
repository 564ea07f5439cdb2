package pinned.library;

import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Since;
import io.balsa.raft.server.RaftServer;
import java.time.Instant;
import java.util.Optional;

/** The code of docs/library/new-versions.md. */
final class NewVersions {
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

  static void host(RaftServer.Builder builder) {
    var accounts = ReplicatedObject.hosting(Account.class, Balance::new, Codec.json(), 2);
    builder.group("account", accounts);
  }
}
