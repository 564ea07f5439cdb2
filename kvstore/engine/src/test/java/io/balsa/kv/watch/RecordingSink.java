package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A sink that accepts a limited number of responses and records them. Not thread-safe. */
final class RecordingSink implements WatchSink {
  final List<WatchResponse> responses = new ArrayList<>();
  @Nullable KvError failure;
  int pullCount;
  private long credit = Long.MAX_VALUE;

  /** Sets the number of further responses to accept. */
  void setCredit(long credit) {
    this.credit = credit;
  }

  @Override
  public boolean isReady() {
    return credit > 0;
  }

  @Override
  public void send(WatchResponse response) {
    if (credit != Long.MAX_VALUE) {
      credit--;
    }
    responses.add(response);
  }

  @Override
  public void pullRequest() {
    pullCount++;
  }

  @Override
  public void fail(KvError error) {
    failure = error;
  }
}
