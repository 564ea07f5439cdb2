package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.LeaseExpire;
import io.balsa.kv.proto.command.MemberRemoved;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.rows.VersionRow;
import java.util.List;
import java.util.Random;
import java.util.function.LongUnaryOperator;

/** Random commands and reads from a seed, with few distinct keys, unusual bytes, and some invalid requests. */
final class RandomCommands extends RandomRequests {
  private static final List<String> KEYS =
      List.of(
          "a",
          "a\0",
          "a\0\0",
          "a\0\u00ff",
          "a\u0001",
          "ab",
          "b",
          "b/1",
          "b/2",
          "b/3",
          "b\u00ff",
          "c",
          "\0",
          "\0\0",
          "\u00ff",
          "\u00ff\u00ff",
          "zz");
  private static final long[] LEASES = {1, 2, 3, 77, Long.MAX_VALUE, Long.MIN_VALUE, -1};

  RandomCommands(long seed) {
    super(new Random(seed), 20);
  }

  KvCommand.Builder command(
      long revision, long compacted, long term, LongUnaryOperator grantIndex) {
    KvCommand.Builder command = KvCommand.newBuilder();
    int dice = random.nextInt(100);
    if (dice < 40) {
      return command.setPut(put());
    } else if (dice < 52) {
      return command.setDeleteRange(delete());
    } else if (dice < 80) {
      return command.setTxn(txn(revision, 2));
    } else if (dice < 83) {
      long target = compacted + 1 + random.nextInt(5) - (dice == 82 ? 3 : 0);
      return command.setCompaction(
          CompactionRequest.newBuilder().setRevision(Math.max(target, revision - 40)));
    } else if (dice < 89) {
      return command.setLeaseGrant(
          LeaseGrantRequest.newBuilder().setID(lease()).setTTL(random.nextInt(90)));
    } else if (dice < 93) {
      return command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease()));
    } else if (dice < 96) {
      LeaseExpire.Builder expire = LeaseExpire.newBuilder().setTerm(term - random.nextInt(2));
      return command.setLeaseExpire(expire.addLeases(seen(grantIndex)).addLeases(seen(grantIndex)));
    } else if (dice < 98) {
      SeenLease.Builder point = seen(grantIndex);
      return command.setLeaseCheckpoint(
          LeaseDeadlines.newBuilder()
              .setTerm(term - random.nextInt(2))
              .addLeases(point.setDeadlineMillis(random.nextInt(50))));
    }
    return command.setMemberRemoved(MemberRemoved.newBuilder().setId(random.nextInt(3)));
  }

  /** Returns a command's reference to a lease. In one of four cases, it refers to an earlier grant of the lease's id. */
  private SeenLease.Builder seen(LongUnaryOperator grantIndex) {
    long id = lease();
    return SeenLease.newBuilder()
        .setId(id)
        .setGrantIndex(grantIndex.applyAsLong(id) - (random.nextInt(4) == 0 ? 1 : 0));
  }

  @Override
  protected long lease() {
    return LEASES[random.nextInt(LEASES.length)];
  }

  @Override
  public ByteString key() {
    return bytes(KEYS.get(random.nextInt(KEYS.size())));
  }

  private static ByteString bytes(String latin1) {
    return ByteString.copyFrom(latin1, java.nio.charset.StandardCharsets.ISO_8859_1);
  }

  @Override
  protected ByteString value() {
    int large = random.nextInt(4) == 0 ? VersionRow.SMALL_VALUE_BYTES_MAX - 2 : 0;
    byte[] value = new byte[large + random.nextInt(20)];
    random.nextBytes(value);
    return random.nextInt(10) == 0 ? COMMON_VALUE : ByteString.copyFrom(value);
  }

  int below(int bound) {
    return random.nextInt(bound);
  }
}
