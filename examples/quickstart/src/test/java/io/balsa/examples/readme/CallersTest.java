package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.UsesCaller;
import io.balsa.raft.server.GroupCall;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What servers with TLS know of their callers. */
@Timeout(120)
@Tag("slow")
class CallersTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final String seeds =
      "n1=127.0.0.1:%d,n2=127.0.0.1:%d".formatted(FreePorts.take(2).toArray());
  private final List<RaftService> opened = new ArrayList<>();
  @TempDir private Path dir;

  public interface Guests {
    void sign();

    @Query
    String names();

    @Query
    String reader();
  }

  /** The release that doesn't know callers. */
  public static class Book implements Guests, Savable<String> {
    String names = "";

    @Override
    public void sign() {
      names += " " + reader();
    }

    @Override
    public String names() {
      return names.trim();
    }

    @Override
    public String reader() {
      return "?";
    }

    @Override
    public String save() {
      return names;
    }

    @Override
    public void load(String saved) {
      names = saved;
    }
  }

  @UsesCaller(since = 1)
  public static final class SignedBook extends Book {
    private final ObjectContext context;

    SignedBook(ObjectContext context) {
      this.context = context;
    }

    @Override
    public String reader() {
      return context.caller().orElse("?");
    }
  }

  @BeforeEach
  void writeCertificates() throws Exception {
    Certificates.write(dir, "n1", "n2", "billing", "reports");
  }

  @AfterEach
  void closeAll() {
    opened.reversed().forEach(RaftService::close);
  }

  @Test
  void allReplicasAndReplaysLearnTheCallersAfterTheFinalization() {
    RaftServer n1 = start(server("n1", 1));
    RaftServer older = start(server("n2", 0));
    n1.admin().bootstrap();
    n1.admin().awaitReady(PATIENCE);
    Guests billing = guests(connect("billing")).sync();
    guests(n1).sync().sign(); // The older replica must be able to apply this.

    older.close();
    RaftServer n2 = start(server("n2", 1));
    n1.admin().finalizeUpgrade();
    n1.admin().awaitReady(PATIENCE);
    billing.sign();
    guests(n1).sync().sign();
    guests(n2).sync().sign();
    assertThat(billing.reader()).isEqualTo("billing");

    closeAll();
    for (RaftServer again : List.of(start(server("n1", 1)), start(server("n2", 1)))) {
      again.admin().awaitReady(PATIENCE);
      assertThat(guests(again).sync(ReadMode.LOCAL).names()).isEqualTo("? billing n1 n2");
    }
  }

  @Test
  void serverRefusesTheCallsThatItsRuleOmits() {
    RaftServer n1 = start(restrict(server("n1", 1)));
    start(restrict(server("n2", 1)));
    n1.admin().bootstrap();
    n1.admin().awaitReady(PATIENCE);
    RaftClient billing = connect("billing");
    guests(billing).sync().sign();
    billing.locks().acquire("x").join().close();

    RaftClient reports = connect("reports");
    assertThatThrownBy(guests(reports).sync()::sign)
        .isInstanceOfSatisfying(SessionException.class, e -> assertThat(e.mayBeApplied()).isFalse())
        .hasMessageContaining("doesn't permit");
    assertThatThrownBy(reports.locks().acquire("x")::join).hasMessageContaining("doesn't permit");
    assertThat(guests(reports).sync().names()).isEqualTo("billing");

    assertThatThrownBy(guests(n1).sync()::names).hasMessageContaining("doesn't permit");
    var subscription = n1.group("guests").events().subscribe(event -> {}, () -> {});
    assertThatThrownBy(subscription.started()::join).hasMessageContaining("doesn't permit");
  }

  private static RaftServer.Builder restrict(RaftServer.Builder server) {
    server.allowCalls(call ->
        switch (call.caller().orElse("")) {
          case "billing" -> true;
          case "reports" -> call.kind() == GroupCall.Kind.READ;
          default -> false;
        });
    return server;
  }

  private RaftServer.Builder server(String name, int version) {
    return RaftServer.builder(name, dir.resolve(name), seeds)
        .replicas(2)
        .config(
            RaftConfig.builder()
                .electionTimeout(Duration.ofMillis(300))
                .heartbeatInterval(Duration.ofMillis(30))
                .build())
        .network(tlsOf(name))
        .group(
            "guests",
            ReplicatedObject.hosting(
                Guests.class,
                context -> version == 0 ? new Book() : new SignedBook(context),
                Codec.json(),
                version));
  }

  private RaftServer start(RaftServer.Builder builder) {
    RaftServer server = builder.start();
    opened.add(server);
    return server;
  }

  private RaftClient connect(String name) {
    RaftClient client = RaftClient.builder(seeds).network(tlsOf(name)).connect();
    opened.add(client);
    return client;
  }

  private static ReplicatedObject<Guests> guests(RaftService service) {
    return ReplicatedObject.of(service.group("guests"), Guests.class);
  }

  private NettyNetwork tlsOf(String name) {
    return NettyNetwork.tls(
        ReloadingTls.load(
            TlsSettings.builder()
                .certificate(dir.resolve(name + ".pem"), dir.resolve(name + ".key"))
                .trustedAuthorities(dir.resolve("ca.pem"))
                .build()));
  }
}
