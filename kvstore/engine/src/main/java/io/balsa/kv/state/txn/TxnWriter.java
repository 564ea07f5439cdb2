package io.balsa.kv.state.txn;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResponseTooLargeException;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.MvccWriter;
import io.balsa.kv.state.mvcc.RangeSink;
import io.balsa.kv.state.range.KeyCounter;
import io.balsa.kv.state.range.RangeQuery;
import io.balsa.kv.state.rows.VersionRow;
import java.util.Objects;

/** Executes the operations of the command that is being applied. Confined to the apply thread. */
public final class TxnWriter implements TxnEvaluator.Ops {
  private final MvccWriter writer;
  private final KeyCounter counter;
  private final ResultMemory batchMemory;
  private long responseBytes;
  private boolean isResponseDropped;

  /** @param counter counts keys in the state that the operations so far have created */
  public TxnWriter(MvccWriter writer, KeyCounter counter, ResultMemory batchMemory) {
    this.writer = writer;
    this.counter = counter;
    this.batchMemory = batchMemory;
  }

  /** Whether the response didn't fit into this member's memory. This never changes the effect of the command. */
  public boolean isResponseDropped() {
    return isResponseDropped;
  }

  public PutResponse checkAndPut(PutRequest request, MvccReader before) {
    WriteValidator.check(request, before);
    return put(request);
  }

  public DeleteRangeResponse checkAndDelete(DeleteRangeRequest request) {
    WriteValidator.check(request);
    return deleteRange(request);
  }

  @Override
  public long revision() {
    return writer.revision();
  }

  @Override
  public RangeResponse range(RangeRequest request) {
    try {
      return isResponseDropped
          ? RangeResponse.getDefaultInstance()
          : new RangeQuery(request.toBuilder().setKey(copyOf(request.getKey())).build())
              .evaluate(writer.reader(), counter, this::growResponse);
    } catch (ResponseTooLargeException e) {
      dropResponse();
      return RangeResponse.getDefaultInstance();
    }
  }

  @Override
  public PutResponse put(PutRequest request) {
    ByteString value = request.getValue();
    long lease = request.getLease();
    if (request.getIgnoreValue() || request.getIgnoreLease()) {
      VersionRow prev = Objects.requireNonNull(writer.reader().latest(request.getKey()));
      value = request.getIgnoreValue() ? writer.reader().value(request.getKey(), prev) : value;
      lease = request.getIgnoreLease() ? prev.lease() : lease;
    }
    VersionRow prev = writer.put(request.getKey(), value, lease);
    PutResponse.Builder response = PutResponse.newBuilder().setHeader(header());
    if (request.getPrevKv() && prev != null && !isResponseDropped) {
      KeyValue prevKv = writer.reader().keyValue(copyOf(request.getKey()), prev);
      if (reserve(prevKv)) {
        response.setPrevKv(prevKv);
      }
    }
    return response.build();
  }

  @Override
  public DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
    DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
    long deleted =
        writer.deleteRange(
            request.getPrevKv() ? copyOf(request.getKey()) : request.getKey(),
            request.getRangeEnd(),
            (key, prev) -> {
              if (request.getPrevKv() && !isResponseDropped) {
                addPrevKv(response, writer.reader().keyValue(key, prev));
              }
            });
    return response.setHeader(header()).setDeleted(deleted).build();
  }

  /** Copies a key for a response, which would otherwise retain the array of the command. */
  private static ByteString copyOf(ByteString key) {
    return ByteString.copyFrom(key.asReadOnlyByteBuffer());
  }

  private void addPrevKv(DeleteRangeResponse.Builder response, KeyValue kv) {
    if (reserve(kv)) {
      response.addPrevKvs(kv);
    } else {
      response.clearPrevKvs();
    }
  }

  /** Reserves memory for a key in the response. Returns false if the response is dropped. */
  private boolean reserve(KeyValue kv) {
    try {
      if (!isResponseDropped) {
        growResponse(RangeSink.KEY_OVERHEAD_BYTES + kv.getSerializedSize());
      }
    } catch (ResponseTooLargeException e) {
      dropResponse();
    }
    return !isResponseDropped;
  }

  /**
   * Reserves memory for more bytes of the response. A small response needs none of the batch's memory, so other commands can't
   * cause it to be dropped.
   */
  private void growResponse(long bytes) {
    batchMemory.reserve(counted(responseBytes + bytes) - counted(responseBytes));
    responseBytes += bytes;
  }

  private void dropResponse() {
    isResponseDropped = true;
    batchMemory.release(counted(responseBytes));
  }

  private static long counted(long bytes) {
    return bytes > ResultMemory.UNCOUNTED_BYTES ? bytes : 0;
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(writer.revision()).build();
  }
}
