package io.balsa.kv.ctl.lease;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;

/** Renews leases. Stateless. */
final class LeaseRenewal {
  private LeaseRenewal() {}

  /**
   * Renews a lease once. If it doesn't exist, the TTL in the response is 0.
   *
   * @throws StatusRuntimeException if the cluster doesn't respond
   */
  static LeaseKeepAliveResponse renew(Client client, long lease) throws InterruptedException {
    BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
        client.stub(LeaseGrpc::newBlockingV2Stub).leaseKeepAlive();
    try {
      var unused = call.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
      LeaseKeepAliveResponse response = call.read();
      if (response == null) {
        throw Status.UNAVAILABLE.withDescription("the member has ended the call").asException();
      }
      return response;
    } catch (StatusException e) {
      throw e.getStatus().asRuntimeException();
    } finally {
      call.cancel("the lease is renewed", null);
    }
  }
}
