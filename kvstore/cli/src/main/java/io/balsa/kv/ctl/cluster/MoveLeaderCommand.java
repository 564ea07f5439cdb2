package io.balsa.kv.ctl.cluster;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Ids;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.StatusResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code balsactl move-leader} transfers the leadership to another member. */
@Command(name = "move-leader", description = "Transfers the leadership to another member.")
public final class MoveLeaderCommand implements Callable<Integer> {
  @Parameters(
      paramLabel = "MEMBER",
      description =
          "Name or id of the new leader, as in 'member list'. It then leads regardless of priorities and distances.")
  private String member = "";

  @Mixin private Client client = new Client();

  @Override
  public Integer call() {
    MoveLeaderRequest request =
        MoveLeaderRequest.newBuilder()
            .setTargetID(Ids.member(member, client.store().members()))
            .build();
    long leader = client.store().status().getLeader();
    MoveLeaderResponse response;
    try {
      response = client.store().admin().moveLeader(request);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw e;
      }
      response = askLeader(request);
    }
    return client.confirm(
        response,
        response.getHeader(),
        "Leadership transferred from %s to %s"
            .formatted(Long.toHexString(leader), Long.toHexString(request.getTargetID())));
  }

  /** Sends the request to the endpoint that is the leader. In an etcd cluster, no other member accepts it. */
  private MoveLeaderResponse askLeader(MoveLeaderRequest request) {
    for (String url : client.endpoints(false)) {
      StoreClient store = client.storeAt(url);
      StatusResponse status = store.status();
      if (status.getLeader() == status.getHeader().getMemberId()) {
        return store.maintenance().moveLeader(request);
      }
    }
    throw new CtlException(
        CtlException.INVALID_ARGUMENTS,
        "the leader isn't one of the endpoints: add it to --endpoints");
  }
}
