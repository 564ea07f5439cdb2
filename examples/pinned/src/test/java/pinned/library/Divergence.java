package pinned.library;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.spi.Digests;
import io.balsa.raft.spi.StateMachine;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/** The code of docs/library/divergence.md. */
final class Divergence {
  static void add(long amount, ObjectContext context) {
    if (amount < 0 && context.version() >= 2) {
      throw new IllegalArgumentException("the amount is negative");
    }
  }

  abstract static class Digested implements StateMachine<Bytes> {
    final Map<Bytes, Bytes> map = new HashMap<>();

    @Override
    public Optional<LongSupplier> captureDigest(int version) {
      Map<Bytes, Bytes> copy = Map.copyOf(map); // on the apply thread
      return Optional.of(() -> copy.entrySet().stream() // in the background
          .mapToLong(row -> Digests.combine(Digests.of(row.getKey()), Digests.of(row.getValue())))
          .sum()); // a sum doesn't depend on the order
    }
  }
}
