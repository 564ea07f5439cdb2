package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.rows.VersionRow;

/** Receives the keys of a range response, in the order in which the response contains them. Not thread-safe. */
public interface RangeSink {
  /** The estimated heap size of a {@link KeyValue} without its key and value. */
  int KEY_OVERHEAD_BYTES = 200;

  void add(KeyValue kv);

  /** Adds a key with its version's metadata. The value is empty if the request doesn't ask for values. */
  void add(ByteString key, VersionRow version, ByteString value);

  void end(long count, boolean more);

  final class ResponseBuilder implements RangeSink {
    private final RangeResponse.Builder response = RangeResponse.newBuilder();
    private final ResultMemory memory;

    public ResponseBuilder(long revision, ResultMemory memory) {
      response.getHeaderBuilder().setRevision(revision);
      this.memory = memory;
    }

    @Override
    public void add(KeyValue kv) {
      memory.reserve(KEY_OVERHEAD_BYTES + kv.getSerializedSize());
      memory.onValue(kv.getValue().size());
      response.addKvs(kv);
    }

    @Override
    public void add(ByteString key, VersionRow version, ByteString value) {
      memory.reserve(KEY_OVERHEAD_BYTES + key.size() + value.size());
      memory.onValue(value.size());
      response.addKvs(version.withoutValue(key).setValue(value));
    }

    @Override
    public void end(long count, boolean more) {
      response.setCount(count).setMore(more);
    }

    public RangeResponse build() {
      return response.build();
    }
  }
}
