package io.balsa.kv.ctl.undo;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeStreamResponse;
import io.balsa.kv.proto.admin.RevisionAtRequest;
import io.balsa.kv.state.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** A range of keys at one revision, read in pieces of bounded size. */
record KeysAt(long revision, Iterable<KeyValue> keys) {
  private static final int PAGE_BYTES = 1 << 20;

  /**
   * The deadline of a range stream. It replaces {@code --command-timeout}, because the stream stays open until all keys are
   * compared.
   */
  private static final Duration STREAM_TIMEOUT = Duration.ofHours(1);

  static KeysAt inHistory(StoreClient store, KeySpan span, Moment moment) {
    var time = RevisionAtRequest.newBuilder().setUnixMs(moment.timeMillis());
    long revision =
        moment.isRevision()
            ? moment.revision()
            : store.admin().revisionAt(time.build()).getRevision();
    RangeRequest range = span.range().setRevision(revision).build();
    // Fail now if the revision is compacted, while the caller can still turn to the archive.
    var _ = store.kv().range(range.toBuilder().clearRangeEnd().setCountOnly(true).build());
    Iterable<RangeStreamResponse> chunks =
        () -> store.kv().withDeadlineAfter(STREAM_TIMEOUT).rangeStream(range);
    return new KeysAt(
        revision,
        Iterables.concat(
            Iterables.transform(chunks, chunk -> chunk.getRangeResponse().getKvsList())));
  }

  static KeysAt inArchive(ArchiveReplay replay, KeySpan span, Moment moment) throws IOException {
    replay.restore(moment);
    long revision = Math.min(moment.revision(), replay.revision());
    Function<ByteString, List<KeyValue>> pageFrom =
        key -> {
          try (ReadView view = replay.state().view()) {
            return view.page(
                span.range().setKey(key).setRevision(revision).build(), Long.MAX_VALUE, PAGE_BYTES);
          }
        };
    Iterable<List<KeyValue>> pages =
        () ->
            Stream.iterate(
                    pageFrom.apply(span.key()),
                    page -> !page.isEmpty(),
                    page -> pageFrom.apply(page.get(page.size() - 1).getKey().concat(KeySpan.ZERO)))
                .iterator();
    return new KeysAt(revision, Iterables.concat(pages));
  }
}
