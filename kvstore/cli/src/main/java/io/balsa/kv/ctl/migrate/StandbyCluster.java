package io.balsa.kv.ctl.migrate;

import com.google.common.collect.Maps;
import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.standby.StandbyGrpc;
import io.grpc.StatusRuntimeException;
import java.util.Collection;
import java.util.Set;

/** The standby cluster. All methods block. */
final class StandbyCluster extends ClusterCalls {

  StandbyCluster(StoreClient member) {
    super(member);
  }

  /** Returns the standby's revision and how far it has followed its source. Changes nothing. */
  CommandDone state() {
    return send(FollowedChanges.getDefaultInstance());
  }

  /** Applies changes. Repeating a call has no effect. */
  CommandDone send(FollowedChanges changes) {
    try {
      return StandbyGrpc.newBlockingStub(member().channel()).follow(changes);
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.REQUEST_TOO_LARGE)) {
        throw new CtlException(
            "a change of %d bytes is larger than the standby cluster accepts: restart its members with a higher --max-request-bytes"
                .formatted(changes.getSerializedSize()));
      }
      if (StoreErrors.is(e, KvError.FUTURE_REVISION) && changes.getRevisionsCount() > 0) {
        throw new CtlException(
            "the source has skipped changes that the standby cluster lacks: restore it again from a new snapshot");
      }
      throw e;
    }
  }

  /** Renews leases after the promotion, and returns those that still exist. */
  Set<Long> renew(Collection<Long> leases) {
    return Maps.filterValues(callForEach(leases, member()::renewLease), lease -> lease.getTTL() > 0)
        .keySet();
  }

  /** Ends the {@link LeaseHold}. These leases first restart, because the source may have confirmed them until now. */
  void release(Collection<Long> leases) {
    var _ = renew(leases.stream().filter(id -> id != LeaseHold.ID).toList());
    try {
      var _ =
          member()
              .leases()
              .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LeaseHold.ID).build());
    } catch (StatusRuntimeException e) {
      if (!StoreErrors.is(e, KvError.LEASE_NOT_FOUND)) {
        throw e;
      }
    }
  }

  static boolean isPromoted(StatusRuntimeException e) {
    return StoreErrors.is(e, KvError.NOT_STANDBY);
  }
}
