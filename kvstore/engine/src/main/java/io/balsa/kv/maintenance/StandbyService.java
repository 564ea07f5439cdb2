package io.balsa.kv.maintenance;

import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.standby.StandbyGrpc;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.UnaryReply;
import io.grpc.stub.StreamObserver;

/** Receives the changes of the cluster that a standby cluster follows. Doesn't block. */
final class StandbyService extends StandbyGrpc.StandbyImplBase {
  private final RequestRouter router;

  StandbyService(RequestRouter router) {
    this.router = router;
  }

  @Override
  public void follow(FollowedChanges changes, StreamObserver<CommandDone> observer) {
    UnaryReply.send(
        observer,
        router
            .propose(CallerContext.command().setFollowedChanges(changes))
            .thenApply(result -> CommandResults.of(result, CommandDone.class)));
  }
}
