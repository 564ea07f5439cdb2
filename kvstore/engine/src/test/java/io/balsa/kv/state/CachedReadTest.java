package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static io.balsa.kv.state.KvFixture.deleteOp;
import static io.balsa.kv.state.KvFixture.putOp;
import static io.balsa.kv.state.KvFixture.putRequest;
import static io.balsa.kv.state.KvFixture.txnRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.mvcc.VersionCursor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Clients and watchers receive values from the version cache instead of the store. */
final class CachedReadTest {
  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  private static String large(int number) {
    return Integer.toString(number).repeat(1_000);
  }

  /** Reads a key of a state, checks its value, and returns the number of rows that were read. */
  private static int rowsRead(PublishedState state, String key, String expected) {
    CountingReader rows = new CountingReader(state.snapshot());
    MvccReader reader =
        new MvccReader(rows, state.state().revision(), -1, state.versionCache(), false);
    try (VersionCursor cursor = reader.at(0, bytes(key), bytes(""))) {
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.read().getValue()).isEqualTo(bytes(expected));
    }
    return rows.steps;
  }

  private int rowsRead(String key, String expected) {
    PublishedState state = kv.machine.retain();
    try {
      return rowsRead(state, key, expected);
    } finally {
      state.snapshot().close();
    }
  }

  @Test
  void keyIsReadFromTheStoreOnlyOnceEvenIfItChanges() {
    kv.put("a", large(1));
    assertThat(rowsRead("a", large(1))).as("the value; the version is cached").isEqualTo(1);
    assertThat(rowsRead("a", large(1))).isZero();
    kv.put("a", "small");
    assertThat(rowsRead("a", "small")).isZero();
  }

  @Test
  void olderStateDoesNotSeeTheCachedValue() {
    kv.put("a", large(1));
    assertThat(kv.value("a")).isEqualTo(large(1));
    PublishedState older = kv.machine.retain();
    try {
      kv.put("a", large(2));
      assertThat(rowsRead(older, "a", large(1))).isEqualTo(2);
      assertThat(rowsRead("a", large(2))).isZero();
    } finally {
      older.snapshot().close();
    }
  }

  @Test
  void valueOfRefusedCommandIsNeverRead() {
    kv.put("a", large(1));
    kv.put("b", "1");
    assertThat(kv.value("a")).isEqualTo(large(1));
    RequestOp needsB =
        RequestOp.newBuilder().setRequestPut(putRequest("b", "").setIgnoreValue(true)).build();
    KvCommand.Builder command =
        KvCommand.newBuilder().setTxn(txnRequest(putOp("a", large(2)), deleteOp("b", ""), needsB));
    assertThat(kv.refused(command)).isEqualTo(KvError.KEY_NOT_FOUND);
    kv.put("other", "takes the revision of the refused command");
    assertThat(kv.range(RangeRequest.newBuilder().setKey(bytes("a"))).getKvs(0).getValue())
        .isEqualTo(bytes(large(1)));
  }

  @Test
  void eventsContainPreviousValuesAfterOneRequest() {
    List<RevisionEvents> applied = new ArrayList<>();
    kv.machine.addListener(
        new ApplyListener() {
          @Override
          public void onApplied(List<RevisionEvents> revisions, long revision) {
            applied.addAll(revisions);
          }
        });
    kv.put("a", large(1));
    kv.put("a", large(2));
    KeyValue second = applied.get(1).events().get(0).getKv();
    kv.machine.events().keepValue(second, 0);
    kv.put("a", large(3));
    kv.delete("a");
    assertThat(applied)
        .map(revision -> revision.events().get(0).getPrevKv().getValue().toStringUtf8())
        .containsExactly("", "", large(2), large(3));
    assertThat(applied.get(2).events().get(0).getPrevKv()).isEqualTo(second);
  }
}
