package io.balsa.kv.state.rows;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lincheck interleaves the apply thread with readers that insert what they have read. Each revision changes the key. */
@Tag("long")
public final class VersionCacheLincheckTest {
  private static final byte[] ROW = {1};

  private final VersionCache cache = new VersionCache(1 << 10, 1 << 20);
  private volatile int published = 1;
  private volatile boolean wasWrong;

  @Test
  void everyThreadGetsTheVersionOfItsRevision() {
    new ModelCheckingOptions()
        .loopBound(1_000)
        .loopIterationsBeforeThreadSwitch(300)
        .actorsBefore(0)
        .actorsPerThread(2)
        .actorsAfter(0)
        .iterations(12)
        .invocationsPerIteration(200)
        .check(getClass());
  }

  @Operation(nonParallelGroup = "apply")
  public void write() {
    int revision = published;
    VersionRow cached = cache.get(ROW);
    expect(cached == null || cached.version() == revision);
    ByteString replaced = cache.onPut(ROW, version(revision + 1), value(revision + 1));
    expect(replaced == null || replaced.equals(value(revision)));
    published = revision + 1;
  }

  @Operation(nonParallelGroup = "apply")
  public void evict() {
    cache.forget(ROW);
  }

  @Operation
  public void read() {
    int revision = published;
    VersionRow cached = cache.read(ROW, revision);
    expect(cached == null || cached.version() == revision);
    if (cached == null || cached.knownValue() == null) {
      cache.offer(ROW, version(revision), value(revision), revision);
    } else {
      expect(value(revision).equals(cached.knownValue()));
    }
  }

  @Validate
  public void noVersionWasWrong() {
    read();
    assertFalse(wasWrong);
  }

  private void expect(boolean isRight) {
    if (!isRight) {
      wasWrong = true;
    }
  }

  private static VersionRow version(int revision) {
    return new VersionRow(new HistoryPosition(revision, 0), 1, revision, 0, null);
  }

  private static ByteString value(int revision) {
    return ByteString.copyFrom(new byte[] {(byte) revision});
  }
}
