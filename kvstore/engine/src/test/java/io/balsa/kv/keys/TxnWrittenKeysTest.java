package io.balsa.kv.keys;

import static io.balsa.kv.keys.Requests.deleteOp;
import static io.balsa.kv.keys.Requests.getOp;
import static io.balsa.kv.keys.Requests.putOp;
import static io.balsa.kv.keys.Requests.txnOp;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.RequestOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class TxnWrittenKeysTest {

  @Test
  void branchMayPutAKeyOnlyOnce() {
    valid(putOp("a"), putOp("b"));
    duplicate(putOp("a"), putOp("a"));
    duplicate(putOp("a"), txnOp(List.of(putOp("a")), List.of()));
    duplicate(putOp("a"), txnOp(List.of(), List.of(putOp("a"))));
    duplicate(txnOp(List.of(putOp("a")), List.of()), txnOp(List.of(), List.of(putOp("a"))));
  }

  @Test
  void branchMayNotPutAndDeleteAKey() {
    duplicate(putOp("b"), deleteOp("b"));
    duplicate(deleteOp("b"), putOp("b"));
    duplicate(deleteOp("a", "c"), putOp("b"));
    duplicate(putOp("a"), deleteOp("a", "c"));
    valid(putOp("c"), deleteOp("a", "c"));
    valid(putOp("b\0"), deleteOp("b"));
    duplicate(putOp("b"), txnOp(List.of(deleteOp("a", "c")), List.of()));
    duplicate(deleteOp("a", "c"), txnOp(List.of(), List.of(putOp("b"))));
    duplicate(txnOp(List.of(deleteOp("a", "c")), List.of()), txnOp(List.of(putOp("b")), List.of()));
  }

  /** For compatibility with etcd, which checks the puts of a nested transaction only against earlier deletes. */
  @Test
  void nestedTxnMayDeleteAKeyThatAnEarlierOnePuts() {
    valid(txnOp(List.of(putOp("b")), List.of()), txnOp(List.of(deleteOp("a", "c")), List.of()));
    valid(txnOp(List.of(putOp("b")), List.of()), txnOp(List.of(), List.of(deleteOp("b"))));
    duplicate(txnOp(List.of(putOp("b")), List.of()), deleteOp("b"));
  }

  @Test
  void branchesOfANestedTxnDontConflict() {
    valid(txnOp(List.of(putOp("a")), List.of(putOp("a"))));
    valid(txnOp(List.of(putOp("a")), List.of(deleteOp("a"))));
    valid(txnOp(List.of(txnOp(List.of(putOp("a")), List.of())), List.of(putOp("a"))));
    duplicate(putOp("a"), txnOp(List.of(putOp("b")), List.of(putOp("a"))));
  }

  @Test
  void deletesMayOverlapEachOtherAndReadsAnything() {
    valid(deleteOp("a", "z"), deleteOp("b", "c"), deleteOp("b"), deleteOp("y", "zz"));
    valid(getOp("a"), putOp("a"), getOp("a"));
  }

  @Test
  void zeroByteAsRangeEndIsComparedLiterally() {
    valid(deleteOp("a", "\0"), putOp("b"));
    valid(deleteOp("b", "a"), putOp("a"), putOp("b"));
  }

  @Test
  void mergedRangesGiveTheSameResultAsSingleRanges() {
    Random random = new Random(7);
    for (int run = 0; run < 2_000; run++) {
      List<RequestOp> ops = new ArrayList<>();
      boolean[] deleted = new boolean[26];
      for (int i = random.nextInt(5); i >= 0; i--) {
        int from = random.nextInt(26);
        int to = random.nextInt(26);
        ops.add(deleteOp(letter(from), letter(to)));
        for (int key = from; key < to; key++) {
          deleted[key] = true;
        }
      }
      TreeSet<Integer> puts = new TreeSet<>();
      for (int i = random.nextInt(4); i > 0; i--) {
        puts.add(random.nextInt(26));
      }
      puts.forEach(key -> ops.add(random.nextInt(ops.size() + 1), putOp(letter(key))));
      boolean expected = puts.stream().anyMatch(key -> deleted[key]);
      assertThat(isDuplicate(ops)).as("%s", ops).isEqualTo(expected);
    }
  }

  @Test
  void hundredThousandOperationsAreCheckedQuickly() {
    List<RequestOp> deletes = new ArrayList<>();
    List<RequestOp> puts = new ArrayList<>();
    for (int i = 0; i < 50_000; i++) {
      deletes.add(deleteOp("d" + i, "d" + i + "x"));
      puts.add(putOp("p" + i));
    }
    deletes.addAll(puts);
    valid(deletes.toArray(RequestOp[]::new));
  }

  private static String letter(int number) {
    return String.valueOf((char) ('a' + number));
  }

  private static void valid(RequestOp... branch) {
    assertThat(isDuplicate(List.of(branch))).as("%s", List.of(branch)).isFalse();
  }

  private static void duplicate(RequestOp... branch) {
    assertThat(isDuplicate(List.of(branch))).as("%s", List.of(branch)).isTrue();
  }

  private static boolean isDuplicate(List<RequestOp> branch) {
    try {
      TxnWrittenKeys.check(branch);
      return false;
    } catch (KvException e) {
      assertThat(e.error()).isEqualTo(KvError.DUPLICATE_KEY);
      return true;
    }
  }
}
