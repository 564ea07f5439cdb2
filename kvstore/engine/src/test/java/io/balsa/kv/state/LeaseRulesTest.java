package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.LeaseExpire;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The rules of leases. */
class LeaseRulesTest {
  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void grantRejectsDuplicateIdAndTooLargeTtl() {
    assertThat(((LeaseGrantResponse) kv.grant(7, 60)).getTTL()).isEqualTo(60);
    assertThat(kv.grant(7, 60)).isEqualTo(KvError.LEASE_EXISTS);
    assertThat(kv.grant(8, 9_000_000_001L)).isEqualTo(KvError.LEASE_TTL_TOO_LARGE);
    assertThat(kv.machine.leases().all()).containsExactly(new LeaseRecord(7, 60, 0, 1));
  }

  @Test
  void putAndDeleteUpdateKeysOfLease() {
    kv.grant(1, 60);
    kv.grant(2, 60);
    kv.put("a", "1", 1);
    kv.put("b", "1", 1);
    kv.put("a", "2", 2);
    assertThat(kv.machine.leases().keys(1, ResultMemory.UNLIMITED)).containsExactly(bytes("b"));
    assertThat(kv.machine.leases().keys(2, ResultMemory.UNLIMITED)).containsExactly(bytes("a"));
    kv.put("a", "3");
    kv.delete("b");
    assertThat(kv.machine.leases().keys(1, ResultMemory.UNLIMITED)).isEmpty();
    assertThat(kv.machine.leases().keys(2, ResultMemory.UNLIMITED)).isEmpty();
  }

  @Test
  void revokeDeletesKeysInOneRevisionInKeyOrder() {
    kv.grant(1, 60);
    kv.put("b", "1", 1);
    kv.put("c", "1");
    kv.put("a", "1", 1);
    kv.apply(revoke(1));
    assertThat(kv.history(5)).containsExactly("5 del a was 1", "5 del b was 1");
    assertThat(kv.machine.leases().lookup(1)).isEmpty();
    assertThat(kv.refused(revoke(1))).isEqualTo(KvError.LEASE_NOT_FOUND);
  }

  @Test
  void revokingLeaseWithoutKeysCreatesNoRevision() {
    kv.grant(1, 60);
    kv.apply(revoke(1));
    assertThat(kv.revision()).isEqualTo(1);
  }

  @Test
  void eachExpiredLeaseCreatesOneRevision() {
    List<String> calls = new ArrayList<>();
    kv.grant(1, 60);
    kv.grant(2, 60);
    kv.grant(3, 60);
    kv.put("a", "1", 1);
    kv.put("b", "1", 2);
    kv.machine.addListener(
        new ApplyListener() {
          @Override
          public void onLeaseRevoked(long id) {
            calls.add("revoked " + id);
          }

          @Override
          public void onApplied(List<RevisionEvents> revisions, long revision) {
            calls.add(revisions.size() + " revisions to " + revision);
          }
        });
    kv.apply(expire(kv.term, 2, 99, 1, 3));
    assertThat(kv.history(4)).containsExactly("4 del b was 1", "5 del a was 1");
    assertThat(calls).containsExactly("revoked 2", "revoked 1", "revoked 3", "2 revisions to 5");
  }

  @Test
  void expiryOfDeposedLeaderIsIgnored() {
    kv.grant(1, 60);
    kv.put("a", "1", 1);
    LeaseExpire.Builder expire = LeaseExpire.newBuilder().addLeases(kv.seen(1)).setTerm(kv.term);
    kv.term++;
    kv.apply(KvCommand.newBuilder().setLeaseExpire(expire));
    assertThat(kv.value("a")).isEqualTo("1");
    assertThat(kv.machine.leases().lookup(1)).isPresent();
  }

  @Test
  void checkpointSetsDeadlineAndClock() {
    kv.grant(1, 60);
    SeenLease.Builder point = kv.seen(1).setDeadlineMillis(20);
    SeenLease.Builder unknown = kv.seen(2).setDeadlineMillis(20);
    kv.apply(
        KvCommand.newBuilder()
            .setLeaseCheckpoint(
                LeaseDeadlines.newBuilder()
                    .setClockMillis(5)
                    .setTerm(kv.term)
                    .addLeases(unknown)
                    .addLeases(point)));
    assertThat(kv.machine.leases().all()).containsExactly(new LeaseRecord(1, 60, 20, 1));
    assertThat(kv.machine.leases().clockMillis()).isEqualTo(5);
  }

  @Test
  void checkpointOfDeposedLeaderIsIgnored() {
    kv.grant(1, 60);
    SeenLease.Builder point = kv.seen(1).setDeadlineMillis(20);
    LeaseDeadlines.Builder stale =
        LeaseDeadlines.newBuilder().setClockMillis(5).setTerm(kv.term).addLeases(point);
    kv.term++;
    kv.apply(KvCommand.newBuilder().setLeaseCheckpoint(stale));
    assertThat(kv.machine.leases().clockMillis()).isZero();
    assertThat(kv.machine.leases().all()).containsExactly(new LeaseRecord(1, 60, 0, 1));
  }

  /** Each member of etcd raises a short TTL to a minimum that depends on its own election timeout. */
  @Test
  void checkpointKeepsHashesOfConvertedMembersEqual() {
    assertThat(hashAfterCheckpoint(2, 20))
        .isEqualTo(hashAfterCheckpoint(8, 20))
        .isNotEqualTo(hashAfterCheckpoint(2, 21));
  }

  private static long hashAfterCheckpoint(long ttl, long deadline) {
    try (KvFixture member = new KvFixture()) {
      member.apply(
          KvCommand.newBuilder()
              .setFromEtcd(true)
              .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(ttl)));
      SeenLease.Builder point = member.seen(1).setDeadlineMillis(deadline);
      member.apply(
          KvCommand.newBuilder()
              .setLeaseCheckpoint(
                  LeaseDeadlines.newBuilder().setTerm(member.term).addLeases(point)));
      try (StoreSnapshot rows = member.store.snapshot()) {
        return AppliedStateRow.decode(rows.get(Tables.STATE)).hash();
      }
    }
  }

  @Test
  void stateOfALaterVersionIsRefused() {
    byte[] row = new AppliedStateRow(2, EntryId.ZERO, 1, -1, 0, 0).encode();
    assertThatThrownBy(() -> AppliedStateRow.decode(row)).hasMessageContaining("store version 2");
  }

  private static KvCommand.Builder revoke(long id) {
    return KvCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id));
  }

  private KvCommand.Builder expire(long term, long... ids) {
    LeaseExpire.Builder expire = LeaseExpire.newBuilder().setTerm(term);
    for (long id : ids) {
      expire.addLeases(kv.seen(id));
    }
    return KvCommand.newBuilder().setLeaseExpire(expire);
  }
}
