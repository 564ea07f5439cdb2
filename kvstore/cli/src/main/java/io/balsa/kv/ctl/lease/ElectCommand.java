package io.balsa.kv.ctl.lease;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.keys.Replies;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.CampaignResponse;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.election.LeaderRequest;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl elect} takes part in an election among clients, and leads until it is interrupted. */
@Command(
    name = "elect",
    description = "Takes part in an election among clients, and leads until it is interrupted.")
public final class ElectCommand implements Callable<Integer> {
  private static final long TTL_SECONDS = 60;

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the election.")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "What the other clients see while this one leads.")
  private Optional<String> value = Optional.empty();

  @Option(
      names = {"-l", "--listen"},
      description = "Only show the value of each leader.")
  private boolean isListening;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() throws Exception {
    if (isListening == value.isPresent()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS, "use either VALUE to take part, or --listen to observe");
    }
    Context.CancellableContext running = Context.current().withCancellation();
    try (StopSignal stop = StopSignal.awaiting(client.invocation(), () -> running.cancel(null))) {
      if (isListening) {
        running.run(() -> observe(stop));
      } else {
        campaign(running, stop);
      }
      return 0;
    }
  }

  private void observe(StopSignal stop) {
    try {
      ElectionGrpc.newBlockingStub(client.store().channel())
          .observe(LeaderRequest.newBuilder().setName(ByteText.encode(name)).build())
          .forEachRemaining(leader ->
              client.print(
                  Replies.of(
                      RangeResponse.newBuilder()
                          .setHeader(leader.getHeader())
                          .addKvs(leader.getKv())
                          .setCount(1)
                          .build())));
    } catch (StatusRuntimeException e) {
      if (!stop.isRequested()) {
        throw e;
      }
    }
    if (!stop.isRequested()) {
      throw new CtlException("the member has ended the observation");
    }
  }

  private void campaign(Context running, StopSignal stop) throws Exception {
    try (Session session = new Session(client, TTL_SECONDS)) {
      CampaignRequest request =
          CampaignRequest.newBuilder()
              .setName(ByteText.encode(name))
              .setLease(session.lease())
              .setValue(ByteText.encode(value.orElseThrow()))
              .build();
      CampaignResponse won =
          running.call(
              () -> ElectionGrpc.newBlockingStub(client.store().channel()).campaign(request));
      session.printKey(won.getLeader().getKey());
      session.awaitStop(stop);
    }
  }
}
