package io.balsa.kv.etcd.wal;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.balsa.kv.proto.etcd.WalEntry;
import io.balsa.kv.proto.etcd.WalRequest;
import io.balsa.kv.proto.etcd.WalV2Request;
import java.util.Set;

/** Decodes the data of records and entries. Stateless and thread-safe. */
final class Payloads {
  private static final Set<String> V2_METHODS = Set.of("PUT", "POST", "DELETE", "QGET", "SYNC");

  private Payloads() {}

  /** Parses a message. The result refers to the given bytes instead of copying them. */
  static <T> T parse(Parser<T> parser, ByteString bytes) throws InvalidProtocolBufferException {
    CodedInputStream in = bytes.newCodedInput();
    in.enableAliasing(true);
    T parsed = parser.parseFrom(in);
    in.checkLastTagWas(0);
    return parsed;
  }

  /** Returns the request of an entry that is no change of the configuration. */
  static WalRequest request(WalEntry entry) throws WalException {
    try {
      // A request of API version 2 usually has no envelope, and only its method identifies it.
      WalV2Request bare = parse(WalV2Request.parser(), entry.getData());
      return V2_METHODS.contains(bare.getMethod().toStringUtf8())
          ? WalRequest.newBuilder().setV2(bare).build()
          : parse(WalRequest.parser(), entry.getData());
    } catch (InvalidProtocolBufferException e) {
      throw new WalException(entry, "can't be decoded: " + e.getMessage());
    }
  }
}
