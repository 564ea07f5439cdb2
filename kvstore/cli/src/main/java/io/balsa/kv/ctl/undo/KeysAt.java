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
import io.balsa.kv.proto.admin.KeyChange;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.RevisionAtRequest;
import io.balsa.kv.state.ReadView;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The keys at one revision. */
sealed interface KeysAt {
  long revision();

  /** Returns a range of keys, which is read in pieces of bounded size. */
  Iterable<KeyValue> keys(KeySpan span);

  Optional<KeyValue> get(ByteString key);

  /** Returns the latest change of a key through this revision; empty if the remaining history has none. */
  Optional<KeyChange> lastChange(ByteString key);

  /** Returns the keys at an earlier revision, if that needs no further look-up or replay. */
  Optional<KeysAt> rewind(long earlier);

  static KeysAt inHistory(StoreClient store, KeySpan span, Moment moment) {
    var time = RevisionAtRequest.newBuilder().setUnixMs(moment.timeMillis());
    long revision =
        moment.isRevision()
            ? moment.revision()
            : store.admin().revisionAt(time.build()).getRevision();
    // Fail now if the revision is compacted, while the caller can still turn to the archive.
    var probe =
        RangeRequest.newBuilder().setKey(span.key()).setRevision(revision).setCountOnly(true);
    var _ = store.kv().range(probe.build());
    return new InHistory(store, revision);
  }

  static KeysAt inArchive(ArchiveReplay replay, Moment moment) throws IOException {
    replay.restore(moment);
    return new InArchive(replay, Math.min(moment.revision(), replay.revision()));
  }

  /** The keys in the running cluster. */
  record InHistory(StoreClient store, long revision) implements KeysAt {
    /**
     * The deadline of a range stream. It replaces {@code --command-timeout}, because the stream stays open until all keys are
     * compared.
     */
    private static final Duration STREAM_TIMEOUT = Duration.ofHours(1);

    @Override
    public Iterable<KeyValue> keys(KeySpan span) {
      RangeRequest range = span.range().setRevision(revision).build();
      Iterable<RangeStreamResponse> chunks =
          () -> store.kv().withDeadlineAfter(STREAM_TIMEOUT).rangeStream(range);
      return Iterables.concat(
          Iterables.transform(chunks, chunk -> chunk.getRangeResponse().getKvsList()));
    }

    @Override
    public Optional<KeyValue> get(ByteString key) {
      var request = RangeRequest.newBuilder().setKey(key).setRevision(revision).build();
      return store.kv().range(request).getKvsList().stream().findFirst();
    }

    @Override
    public Optional<KeyChange> lastChange(ByteString key) {
      var request = KeyHistoryRequest.newBuilder().setKey(key).setBefore(revision + 1).setLimit(1);
      try {
        return store.admin().keyHistory(request.build()).getChangesList().stream().findFirst();
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
          throw e;
        }
        return Optional.empty(); // The server is etcd.
      }
    }

    @Override
    public Optional<KeysAt> rewind(long earlier) {
      return Optional.empty();
    }
  }

  /** The keys in a state that was replayed from the archive. */
  record InArchive(ArchiveReplay replay, long revision) implements KeysAt {
    private static final int PAGE_BYTES = 1 << 20;

    @Override
    public Iterable<KeyValue> keys(KeySpan span) {
      Iterable<List<KeyValue>> pages =
          () ->
              Stream.iterate(
                      page(span.range()),
                      page -> !page.isEmpty(),
                      page ->
                          page(span.range().setKey(page.getLast().getKey().concat(KeySpan.ZERO))))
                  .iterator();
      return Iterables.concat(pages);
    }

    private List<KeyValue> page(RangeRequest.Builder range) {
      try (ReadView view = replay.state().view()) {
        return view.page(range.setRevision(revision).build(), Long.MAX_VALUE, PAGE_BYTES);
      }
    }

    @Override
    public Optional<KeyValue> get(ByteString key) {
      return page(RangeRequest.newBuilder().setKey(key)).stream().findFirst();
    }

    @Override
    public Optional<KeyChange> lastChange(ByteString key) {
      try (ReadView view = replay.state().view()) {
        return view.changes(key, revision + 1, 1).stream().findFirst();
      }
    }

    @Override
    public Optional<KeysAt> rewind(long earlier) {
      try (ReadView view = replay.state().view()) {
        return earlier >= view.compactedRevision()
            ? Optional.of(new InArchive(replay, earlier))
            : Optional.empty();
      }
    }
  }
}
