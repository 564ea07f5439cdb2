package io.balsa.kv.simulator.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.simulator.history.History;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.LongStream;

/** The queues of locks and elections at each revision of the history, in etcd's layout. */
record Queues(History history) {
  static final ByteString PREFIX = ByteString.copyFromUtf8("lock/");

  private static final ByteString SLASH = ByteString.copyFromUtf8("/");

  static ByteString key(ByteString name, long lease) {
    return name.concat(SLASH).concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
  }

  /** Returns the oldest key of a queue. */
  Optional<KeyValue> holder(ByteString name, long revision) {
    KeySpan span = KeySpan.ofPrefix(name.concat(SLASH));
    return history.range(span.key(), span.end(), revision).stream()
        .min(Comparator.comparingLong(KeyValue::getCreateRevision));
  }

  Optional<KeyValue> holder(ByteString name) {
    return holder(name, history.revision());
  }

  /** Returns the create revision of a key, which identifies its ticket; 0 if it doesn't exist. */
  long ticket(ByteString key, long revision) {
    KeyValue kv = history.get(key, revision);
    return kv == null ? 0 : kv.getCreateRevision();
  }

  /** Returns this revision and all later ones. */
  LongStream since(long revision) {
    return LongStream.rangeClosed(revision, history.revision());
  }
}
