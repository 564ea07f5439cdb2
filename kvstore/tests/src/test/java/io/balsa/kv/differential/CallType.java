package io.balsa.kv.differential;

import com.google.protobuf.Message;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.grpc.MethodDescriptor;

/** The calls under test. Each renewal uses a new stream; a watch request uses one of the client's streams. */
enum CallType {
  RANGE(KVGrpc.getRangeMethod()),
  PUT(KVGrpc.getPutMethod()),
  DELETE_RANGE(KVGrpc.getDeleteRangeMethod()),
  TXN(KVGrpc.getTxnMethod()),
  COMPACT(KVGrpc.getCompactMethod()),
  LEASE_GRANT(LeaseGrpc.getLeaseGrantMethod()),
  LEASE_REVOKE(LeaseGrpc.getLeaseRevokeMethod()),
  LEASE_KEEP_ALIVE(LeaseGrpc.getLeaseKeepAliveMethod()),
  LEASE_TIME_TO_LIVE(LeaseGrpc.getLeaseTimeToLiveMethod()),
  LEASE_LEASES(LeaseGrpc.getLeaseLeasesMethod()),
  WATCH(io.balsa.kv.proto.WatchGrpc.getWatchMethod());

  private final MethodDescriptor<? extends Message, ? extends Message> method;

  CallType(MethodDescriptor<? extends Message, ? extends Message> method) {
    this.method = method;
  }

  /** Returns the method; use it only with requests of its type. */
  @SuppressWarnings("unchecked")
  MethodDescriptor<Message, Message> method() {
    return (MethodDescriptor<Message, Message>) method;
  }
}
