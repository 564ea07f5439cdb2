package io.balsa.examples.soak;

import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocket;

/**
 * The churn that an operator causes: renews the certificates of the two permanent members, and replaces the third member again
 * and again.
 */
final class Operator {
  private final Cluster cluster;
  private final List<ClusterMember> lasting;
  private final CertificateAuthority authority;
  private final Identity client;

  Operator(
      Cluster cluster,
      List<ClusterMember> lasting,
      CertificateAuthority authority,
      Identity client) {
    this.cluster = cluster;
    this.lasting = lasting;
    this.authority = authority;
    this.client = client;
  }

  List<Churn> start() {
    return List.of(
        new Churn("certificates", Duration.ofSeconds(1), this::renewCertificate),
        new Churn("members", Duration.ofSeconds(30), this::replaceMember));
  }

  /** Replaces a member's certificate, and waits until the member presents the new one. */
  private void renewCertificate(long n) {
    ClusterMember member = Clients.roundRobin(lasting, n);
    Certificate renewed = cluster.tls().orElseThrow().renew(member).bundle().getCertificate();
    Await.until(
        member + " presents its new certificate",
        Startup.PATIENCE,
        () -> {
          Await.pause(Duration.ofSeconds(1));
          return renewed.equals(Trees.unchecked(() -> presentedBy(member)));
        });
  }

  private Certificate presentedBy(ClusterMember member) throws IOException {
    // Use a new TLS context, because a resumed session would report the old certificate.
    var sockets = authority.forHttp(client).getSocketFactory();
    try (var socket = (SSLSocket) sockets.createSocket(FreePorts.HOST, member.clientPort())) {
      return socket.getSession().getPeerCertificates()[0];
    }
  }

  /**
   * Replaces the third member by a new one, which joins as a learner. Also transfers the leadership, so that the two permanent
   * members alternate as leader and follower.
   */
  private void replaceMember(long n) {
    ClusterMember old = cluster.members().get(lasting.size());
    var calls = lasting.get(0).client().cluster();
    ClusterMember added = cluster.newMember();
    var add = MemberAddRequest.newBuilder().addPeerURLs(added.peerUrl()).setIsLearner(true).build();
    long id = onceAccepted("add " + added, () -> calls.memberAdd(add)).getMember().getID();
    added.start(ClusterMember.JOIN);
    onceAccepted(
        "promote " + added,
        () -> calls.memberPromote(MemberPromoteRequest.newBuilder().setID(id).build()));

    var move =
        MoveLeaderRequest.newBuilder().setTargetID(idOf(Clients.roundRobin(lasting, n))).build();
    onceAccepted(
        "move the leadership", () -> cluster.awaitLeader().client().maintenance().moveLeader(move));

    var remove = MemberRemoveRequest.newBuilder().setID(idOf(old)).build();
    onceAccepted("remove " + old, () -> calls.memberRemove(remove));
    cluster.exclude(old);
    old.client().close();
    old.stop();
    Trees.delete(old.dataDir());
  }

  private static long idOf(ClusterMember member) {
    return member.client().status().getHeader().getMemberId();
  }

  /** Repeats a call that the cluster refuses for a while, for example until a learner has caught up. */
  private static <T> T onceAccepted(String what, Supplier<T> call) {
    long start = System.nanoTime();
    while (true) {
      try {
        return call.get();
      } catch (StatusRuntimeException e) {
        if (System.nanoTime() - start > Startup.PATIENCE.toNanos()) {
          throw new HarnessException("can't " + what + ": " + e.getMessage(), e);
        }
        Await.pause(Duration.ofSeconds(1));
      }
    }
  }
}
