package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.problem.AdminException;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The ways of administrative requests to the hosts, their permission, and their outcomes. */
@Tag("slow")
final class AdministrationTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @Test
  void statusThroughOneAddressTellsSilentHostsFromStoppedOnes() {
    servers.install();
    RaftAdmin outside = through("n1");
    assertThat(outside.status().diagnosis()).isEmpty();

    servers.crash("n3");
    servers.network.cut(LinkSets.between(List.of("n1"), List.of("n2")), 60 * World.SECOND);
    world.sleep(5 * World.SECOND);
    ClusterStatus status = outside.status();

    assertThat(status.hosts()).map(ClusterStatus.Host::isDown).containsExactly(false, false, true);
    assertThat(status.diagnosis())
        .map(Problem::cause)
        .containsOnly(Cause.HOST_UNREACHABLE, Cause.HOST_DOWN, Cause.VOTERS_UNREACHABLE);
    assertThat(status.toString()).doesNotContain("recover");
  }

  @Test
  void recoveryWorksThroughTheAddressOfAnEmptiedHostThatAloneAdmitsTheClient() {
    servers.install();
    servers.settings =
        (host, builder) -> builder.allowAdministration(certificate -> host.equals("n1"));
    servers.restart("n3");
    servers.awaitReady();
    servers.wipe("n1", "n2");
    world.sleep(10 * World.SECOND);
    RaftAdmin outside = through("n1");
    assertThat(outside.status().diagnosis()).map(Problem::cause).contains(Cause.MAJORITY_LOST);

    assertThat(outside.recover(List.of("n1", "n2"))).containsAll(Servers.GROUPS);
    outside.awaitReady(Servers.PATIENCE);
    outside.snapshot("a");
    assertThat(servers.sums()).containsOnly(1000L);
  }

  @Test
  void hostAdministersItsClusterButNoClientPassesAsAHost() {
    servers.settings = (host, builder) -> builder.allowAdministration(certificate -> false);
    servers.start("n1");
    servers.start("n2");
    var bootstrap = servers.on("n1", server -> run(server.admin()::bootstrap));
    world.sleep(12 * World.SECOND);
    servers.start("n3");
    world.join(bootstrap);
    servers.awaitReady();

    AdminRequest.Builder change =
        AdminRequest.newBuilder()
            .setSetReplicas(1)
            .setVersion(Long.MAX_VALUE)
            .setReadsAnswers(true);
    var origin = AdminRequest.Origin.newBuilder().setHost("n1");
    var report = AdminRequest.newBuilder().setReport(true);
    assertThat(
            List.of(
                change.clone().setOrigin(origin),
                change.clone().setOrigin(origin.clone().setHost("n9")),
                relay("n3", change),
                relay("n2", change),
                relay("n3", change).setOrigin(origin),
                relay("n3", relay("n1", change)),
                relay("no-host", report)))
        .allMatch(request -> send("n2", request).has(Cause.NOT_PERMITTED));
    assertFails(RefusedException.class, Cause.NOT_PERMITTED, () -> through("n1").setReplicas(1));
    assertThat(servers.admin().status().replicas()).isEqualTo(3);

    servers.wipe("n1", "n2");
    world.sleep(10 * World.SECOND);
    var recovery = servers.on("n1", server -> server.admin().recover(List.of("n1", "n2")));
    assertThat(List.copyOf(world.join(recovery))).containsAll(Servers.GROUPS);
  }

  @Test
  void callIsRefusedOnlyIfNoRequestCanHaveHadAnEffect() {
    servers.install();
    assertFails(RefusedException.class, Cause.NO_SUCH_HOST, () -> servers.admin().drain("n9"));

    AtomicBoolean hasLost = new AtomicBoolean();
    RaftAdmin lossy =
        connect(
            "n1",
            dialer ->
                (endpoint, request, timeout) -> {
                  var response = dialer.request(endpoint, request, timeout);
                  return isDrain(request) && !hasLost.getAndSet(true)
                      ? CompletableFuture.failedFuture(new IOException("the response is lost"))
                      : response;
                });
    assertFails(OutcomeUnknownException.class, Cause.NO_SUCH_HOST, () -> lossy.drain("n9"));

    servers.crash("n2", "n3");
    world.sleep(5 * World.SECOND);
    assertFails(
        RefusedException.class, Cause.METADATA_UNAVAILABLE, () -> servers.admin().drain("n1"));
    assertFails(
        RefusedException.class, Cause.HOST_SILENT, () -> servers.admin().recover(List.of("n2")));
  }

  @Test
  void failedStartHasACause() {
    FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    servers.awaitReady();
    servers.crash("n3");

    assertThatThrownBy(() -> servers.start("n4", "n3"))
        .extracting(failure -> Problem.findIn(failure).orElseThrow())
        .returns(Cause.DIRECTORY_OF_OTHER_HOST, Problem::cause)
        .returns(List.of("n3"), Problem::hosts);
  }

  @Test
  void logNamesGroups() {
    servers.install();
    servers.crash("n2", "n3");

    assertThat(
            Warnings.ofLogger(
                "io.balsa.raft.driver.StatusLog", () -> world.sleep(60 * World.SECOND)))
        .anyMatch(line -> line.startsWith("n1/a: no leader"))
        .anyMatch(line -> line.startsWith("n1/balsa.metadata: no leader"));
  }

  private static boolean run(Runnable call) {
    call.run();
    return true;
  }

  private static void assertFails(
      Class<? extends AdminException> type, Cause cause, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            type, e -> assertThat(e.problems()).map(Problem::cause).contains(cause));
  }

  private static boolean isDrain(Bytes request) {
    WireRequest wire = Protobuf.decode(WireRequest.parser(), request);
    return wire.getKind() == Kind.ADMINISTER
        && Protobuf.decode(AdminRequest.parser(), Protobuf.unwrap(wire.getBody())).hasSetDrained();
  }

  private static AdminRequest.Builder relay(String endpoint, AdminRequest.Builder request) {
    return AdminRequest.newBuilder()
        .setRelay(AdminRequest.Relay.newBuilder().setEndpoint(endpoint).setRequest(request));
  }

  private AdminAnswer send(String host, AdminRequest.Builder request) {
    Bytes encoded = new Request(Kind.ADMINISTER, "", Protobuf.encode(request)).encode(0);
    Dialer dialer = new SimDialer(servers.network, world.newProcess("other"));
    Bytes response = world.join(dialer.request(host, encoded, Duration.ofSeconds(5)));
    return AdminAnswer.decode(host, Response.decode(response).outcome());
  }

  /** Returns a client outside the cluster's network. Only the address "door" answers it, and leads to this host. */
  private RaftAdmin through(String host) {
    return connect(
        "door",
        dialer ->
            (endpoint, request, timeout) ->
                dialer.request(endpoint.equals("door") ? host : "nowhere", request, timeout));
  }

  private RaftAdmin connect(String seed, UnaryOperator<Dialer> route) {
    SimProcess process = world.newProcess("outside");
    Transport.Network network =
        new Transport.Network() {
          @Override
          public Transport transport(NodeId self, String endpoint) {
            throw new UnsupportedOperationException();
          }

          @Override
          public Dialer dialer() {
            return route.apply(new SimDialer(servers.network, process));
          }
        };
    return RaftClient.builder(seed).network(network).runtime(process).connect().admin();
  }
}
