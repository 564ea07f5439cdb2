package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.standby.StandbyGrpc;
import io.grpc.StatusRuntimeException;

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
      throw e;
    }
  }

  static boolean isPromoted(StatusRuntimeException e) {
    return StoreErrors.is(e, KvError.NOT_STANDBY);
  }
}
