package io.balsa.kv.request;

import com.google.protobuf.Empty;
import com.google.protobuf.Int64Value;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UInt64Value;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.admin.DiagnosticsRequest;
import io.balsa.kv.proto.admin.DiagnosticsResponse;
import io.balsa.kv.proto.admin.LogLevelRequest;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberLogLevel;
import io.balsa.kv.proto.admin.Probe;
import io.balsa.kv.proto.peer.DiskReport;
import io.balsa.kv.proto.peer.DisplacementNotice;
import io.balsa.kv.proto.peer.MemoryLimits;
import io.balsa.kv.proto.peer.StateHashResponse;

/**
 * A kind of request between members, with the types of its request and response. A method gets a new name when its
 * meaning changes, so that members of different versions don't misunderstand each other.
 */
public record PeerMethod<Q extends Message, R extends Message>(
    String name, Parser<Q> requests, Parser<R> responses) {

  public static final PeerMethod<LeaseKeepAliveRequest, LeaseKeepAliveResponse> RENEW_LEASE =
      new PeerMethod<>(
          "RenewLease", LeaseKeepAliveRequest.parser(), LeaseKeepAliveResponse.parser());

  /** Asks the leader for a lease's remaining TTL. The response omits the lease's keys. */
  public static final PeerMethod<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> TIME_TO_LIVE =
      new PeerMethod<>(
          "TimeToLive", LeaseTimeToLiveRequest.parser(), LeaseTimeToLiveResponse.parser());

  public static final PeerMethod<MoveLeaderRequest, MoveLeaderResponse> MOVE_LEADER =
      new PeerMethod<>("MoveLeader", MoveLeaderRequest.parser(), MoveLeaderResponse.parser());

  public static final PeerMethod<DiagnosticsRequest, DiagnosticsResponse> DIAGNOSTICS =
      new PeerMethod<>("Diagnostics", DiagnosticsRequest.parser(), DiagnosticsResponse.parser());

  public static final PeerMethod<LogLevelRequest, MemberLogLevel> LOG_LEVEL =
      new PeerMethod<>("LogLevel", LogLevelRequest.parser(), MemberLogLevel.parser());

  /** The state hash at a committed index. Waits until the member has applied it. */
  public static final PeerMethod<Int64Value, StateHashResponse> STATE_HASH =
      new PeerMethod<>("StateHash", Int64Value.parser(), StateHashResponse.parser());

  /** The checksum of all data through a revision. Fails if the revision is compacted or not reached yet. */
  public static final PeerMethod<HashKVRequest, HashKVResponse> DATA_HASH =
      new PeerMethod<>("DataHash", HashKVRequest.parser(), HashKVResponse.parser());

  /** Tells a member whether the caller's disk is nearly full, and returns the same about the member's disk. */
  public static final PeerMethod<DiskReport, DiskReport> DISK_SPACE =
      new PeerMethod<>("DiskSpace", DiskReport.parser(), DiskReport.parser());

  public static final PeerMethod<Empty, MemberDetails> DETAILS =
      new PeerMethod<>("Details", Empty.parser(), MemberDetails.parser());

  /** Returns the details of the member with this id, which the caller can't reach. The request isn't relayed again. */
  public static final PeerMethod<UInt64Value, MemberDetails> RELAY_DETAILS =
      new PeerMethod<>("RelayDetails", UInt64Value.parser(), MemberDetails.parser());

  /** Returns the nanoseconds since the member could last serve a linearizable read. Fails unless the member is fit. */
  public static final PeerMethod<Empty, Int64Value> LAST_SERVED =
      new PeerMethod<>("LastServed", Empty.parser(), Int64Value.parser());

  /** Tells a member that its cluster must stop serving. */
  public static final PeerMethod<DisplacementNotice, Empty> DISPLACED =
      new PeerMethod<>("Displaced", DisplacementNotice.parser(), Empty.parser());

  /** Returns the member's wall clock, in milliseconds since 1970. */
  public static final PeerMethod<Probe, Int64Value> CLOCK =
      new PeerMethod<>("Clock", Probe.parser(), Int64Value.parser());

  /** Tells a member the caller's memory limits, and returns that member's limits. */
  public static final PeerMethod<MemoryLimits, MemoryLimits> MEMORY_LIMITS =
      new PeerMethod<>("MemoryLimits", MemoryLimits.parser(), MemoryLimits.parser());
}
