package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.standby.StandbyGrpc;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.TimeUnit;

/** The standby cluster. All methods block. */
final class StandbyCluster extends ClusterCalls {

  StandbyCluster(Connection connection) {
    super(connection);
  }

  /** Applies changes and returns the current revision. Repeating a call has no effect. */
  long follow(FollowedChanges changes) throws MigrationException {
    try {
      return StandbyGrpc.newBlockingStub(connection().calls())
          .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
          .follow(changes)
          .getHeader()
          .getRevision();
    } catch (StatusRuntimeException e) {
      if (KvError.REQUEST_TOO_LARGE.text().equals(e.getStatus().getDescription())) {
        throw new MigrationException(
            "a change of %d bytes is larger than the standby cluster accepts: restart its members with a higher --max-request-bytes"
                .formatted(changes.getSerializedSize()));
      }
      throw e;
    }
  }

  static boolean isPromoted(StatusRuntimeException e) {
    return KvError.NOT_STANDBY.text().equals(e.getStatus().getDescription());
  }
}
