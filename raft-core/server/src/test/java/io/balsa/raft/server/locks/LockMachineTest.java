package io.balsa.raft.server.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.server.wire.LocksWire.Expire;
import io.balsa.raft.server.wire.LocksWire.Grant;
import io.balsa.raft.server.wire.LocksWire.Lease;
import io.balsa.raft.server.wire.LocksWire.Refusal;
import io.balsa.raft.server.wire.LocksWire.Request;
import io.balsa.raft.server.wire.LocksWire.Update;
import io.balsa.raft.server.wire.LocksWire.UpdateResult;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LockMachineTest {
  private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

  private LockMachine machine = new LockMachine(LockMachine.BYTES_MAX);
  private long term = 1;
  private long index;
  private int version = 1;
  private final List<Bytes> woken = new ArrayList<>();
  private long timeMillis = 1_900_000_000_000L;

  private Bytes apply(LocksWire.Command.Builder command) {
    Bytes encoded = Protobuf.encode(command);
    machine.attach(new FixedContext(timeMillis, version, woken));
    return machine.apply(new EntryId(term, ++index), encoded);
  }

  private UpdateResult apply(Update.Builder update) {
    return LockMachine.decode(
        UpdateResult.parser(), apply(LocksWire.Command.newBuilder().setUpdate(update)));
  }

  private Update.Builder update(long lease) {
    return Update.newBuilder().setLease(lease).setSequence(index + 1).setTtlNanos(1_000_000_000);
  }

  private Update.Builder request(long lease, String name) {
    return update(lease)
        .addRequests(
            Request.newBuilder()
                .setNumber(name.hashCode())
                .setName(name)
                .setPermits(1)
                .setMayWait(true));
  }

  private void expire(List<Lease> leases) {
    var _ =
        apply(LocksWire.Command.newBuilder().setExpire(Expire.newBuilder().addAllLeases(leases)));
  }

  private byte[] capture() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    machine.capture().writeTo(new DataOutputStream(bytes));
    return bytes.toByteArray();
  }

  private void restore(byte[] snapshot) throws IOException {
    machine = new LockMachine(LockMachine.BYTES_MAX);
    machine.restore(SnapshotMeta.NONE, new DataInputStream(new ByteArrayInputStream(snapshot)));
  }

  @Test
  void releaseWakesOnlyTheSuccessor() throws IOException {
    for (long lease = 100; lease > 0; lease--) {
      apply(request(lease, "x"));
    }
    restore(capture());
    apply(update(100).addReleases("x".hashCode()));
    assertThat(woken).containsExactly(Bytes.ofLong(99));
  }

  /** Takes about a second, but minutes if each command visits all waiters. */
  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @Tag("slow")
  void waitersOfOneLockDoNotSlowAnother() {
    for (long lease = 2; lease < 80_000; lease++) {
      apply(request(lease, "hot"));
    }

    for (int i = 0; i < 40_000; i++) {
      apply(request(1, "other").addReleases("other".hashCode()));
    }
    assertThat(woken).isEmpty();
  }

  @Test
  void delayedUpdateLeavesNoTicket() {
    Update.Builder delayed = request(1, "x");
    index++;
    apply(update(1).addReleases("x".hashCode()));
    apply(delayed);
    assertThat(apply(request(2, "x")).getGrantsList()).hasSize(1);
  }

  @Test
  void delayedUpdateDoesNotReviveAnExpiredLease() {
    Update.Builder first = request(1, "x");
    long openedAt = apply(first).getOpenedAt();
    expire(machine.leases());
    apply(first);
    assertThat(apply(update(1).setOpenedAt(openedAt)).getOpenedAt()).isZero();
  }

  @Test
  void holdSurvivesCommandsOfOthersAndStaleExpiry() {
    apply(request(1, "x"));
    List<Lease> stale = machine.leases();
    apply(update(1));
    expire(stale);
    expire(List.of(machine.leases().get(0).toBuilder().setId(0).build()));
    assertThat(apply(update(2).addReleases("x".hashCode())).getGrantsList()).isEmpty();
    assertThat(apply(request(2, "x")).getGrantsList()).isEmpty();
  }

  @Test
  void fullTableRefusesOnlyNewRequests() {
    machine = new LockMachine(1000);
    apply(request(1, "x"));
    assertThat(apply(request(2, "y")).getRefusalsList())
        .extracting(Refusal::getReason)
        .containsExactly(Refusal.Reason.FULL);
    assertThat(apply(request(1, "x")).getRefusalsList()).isEmpty();
    apply(update(1).addReleases("x".hashCode()));
    assertThat(apply(request(2, "y")).getGrantsList()).hasSize(1);
  }

  @Test
  void malformedCommandIsRefused() {
    for (Update.Builder update : List.of(update(1).setTtlNanos(-1), request(1, "x".repeat(1025)))) {
      assertThatThrownBy(() -> apply(update)).isInstanceOf(CommandRefusedException.class);
    }
    assertThat(machine.leases()).isEmpty();
  }

  /**
   * After a recovery, fencing tokens must exceed those in the lost entries. The entries' time stands still here, as it does while
   * the surviving entries are ahead of the new leader's clock.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void tokensRiseInANewEpochAlthoughTheLostLeadersClockWasAhead(int finalized) throws IOException {
    version = finalized;
    apply(update(1));
    timeMillis += HOUR_MILLIS;
    for (long lostMillis :
        List.of(HOUR_MILLIS - 1, 0L)) { // The second time, tokens are ahead of all clocks.
      byte[] backup = capture();
      timeMillis += lostMillis;
      Grant lost = apply(request(1, "x")).getGrants(0);
      timeMillis -= lostMillis;
      restore(backup);
      term += EntryId.TERMS_PER_EPOCH;
      expire(List.of());
      List<Lease> barrier = machine.leases();
      restore(capture());
      assertThat(apply(request(2, "y")).getGrantsList()).isEmpty();
      expire(barrier);
      assertThat(apply(update(2)).getGrants(0).getToken()).isGreaterThan(lost.getToken());
    }
  }

  /** Begins an epoch, and returns its first token. */
  private long firstTokenAfterRecovery() {
    term += EntryId.TERMS_PER_EPOCH;
    expire(List.of());
    timeMillis += LockMachine.TRUST_MAX.toMillis();
    expire(machine.leases());
    return apply(request(1, "x")).getGrants(0).getToken();
  }

  @Test
  void tokensRiseIfABackupWithTokensFromTheFutureIsRestoredTwice() throws IOException {
    timeMillis += 1000 * HOUR_MILLIS;
    apply(update(1));
    timeMillis -= 1000 * HOUR_MILLIS;
    apply(update(1));
    byte[] backup = capture();

    long first = firstTokenAfterRecovery();
    restore(backup);
    assertThat(firstTokenAfterRecovery()).isGreaterThan(first);
  }

  @Test
  void tokensRiseIfAnOldBackupFollowsQuickRecoveries() throws IOException {
    apply(update(1));
    byte[] backup = capture();
    for (int i = 0; i < 2; i++) {
      term += EntryId.TERMS_PER_EPOCH;
      expire(List.of());
    }

    long first = firstTokenAfterRecovery();
    restore(backup);
    assertThat(firstTokenAfterRecovery()).isGreaterThan(first);
  }

  @Test
  void tokensRiseIfANewGroupFollowsARecovery() {
    long first = firstTokenAfterRecovery();
    machine = new LockMachine(LockMachine.BYTES_MAX);
    term = 1;
    assertThat(apply(request(1, "x")).getGrants(0).getToken()).isGreaterThan(first);
  }

  private void revoke(String name, long token) {
    var _ =
        apply(
            LockMachine.decode(LocksWire.Command.parser(), machine.revocation(name, token))
                .toBuilder());
  }

  @Test
  void revokedLockPassesOnOnlyWithItsRelease() throws IOException {
    Grant held = apply(request(1, "x")).getGrants(0);
    apply(request(2, "x"));
    revoke("x", held.getToken());
    assertThat(woken).containsExactly(Bytes.ofLong(1));
    restore(capture());
    List<Lease> leases = machine.leases();

    UpdateResult renewal = apply(update(1));
    assertThat(renewal.getRevokedList()).containsExactly(held);
    assertThat(renewal.getOpenedAt()).as("ends the lease for an older client").isZero();
    assertThat(machine.leases()).as("not renewed").isEqualTo(leases);
    assertThat(apply(update(2)).getGrantsList()).isEmpty();

    assertThat(apply(update(1).addReleases(held.getNumber())).getOpenedAt()).isPositive();
    assertThat(apply(update(2)).getGrants(0).getToken()).isGreaterThan(held.getToken());
  }

  @Test
  void delayedRevocationSparesTheNextHolder() {
    Grant first = apply(request(1, "x")).getGrants(0);
    Grant second = apply(request(1, "x").addReleases(first.getNumber())).getGrants(0);
    revoke("x", first.getToken());
    revoke("y", second.getToken());
    revoke("x", 0);
    assertThat(apply(update(1)).getRevokedList()).isEmpty();
  }

  @Test
  void versionZeroNeitherRevokesNorRecordsTimes() throws IOException {
    version = 0;
    long token = apply(request(1, "x")).getGrants(0).getToken();
    assertThat(token).isEqualTo(timeMillis * 1000 + 1);
    assertThat(machine.requiredVersion(machine.revocation("x", token))).isEqualTo(1);
    assertThatThrownBy(() -> revoke("x", token)).isInstanceOf(CommandRefusedException.class);
    assertThat(machine.holders(name -> true, timeMillis))
        .singleElement()
        .matches(holder -> !holder.hasAgeMillis());
    var header = LocksWire.SnapshotHeader.parseDelimitedFrom(new ByteArrayInputStream(capture()));
    assertThat(header.getLastMillis()).isZero();
  }

  @Test
  void tokensFitADoubleWhateverTheClockSays() {
    timeMillis = Long.MAX_VALUE;
    assertThat(apply(request(1, "x")).getGrants(0).getToken()).isBetween(1L, 1L << 53);
  }
}
