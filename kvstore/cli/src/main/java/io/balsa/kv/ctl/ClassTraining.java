package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The training run of {@code balsa-archive} for {@code balsactl}. The JVM records the classes that the most frequent commands load.
 */
final class ClassTraining {
  private ClassTraining() {}

  /** Answers reads and writes. All other calls fail, but load the same classes. */
  private static final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      KeyValue found = KeyValue.newBuilder().setKey(request.getKey()).build();
      observer.onNext(RangeResponse.newBuilder().addKvs(found).setCount(1).build());
      observer.onCompleted();
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }

  /** @param args the directory of a certificate for 127.0.0.1, which consists of cert.pem and key.pem */
  public static void main(String[] args) throws Exception {
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    String certificate = Path.of(args[0], "cert.pem").toString();
    String key = Path.of(args[0], "key.pem").toString();
    run(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + start(server()).getPort()));
    Server secured = start(server().useTransportSecurity(new File(certificate), new File(key)));
    run(
        Map.of(
            "ETCDCTL_ENDPOINTS", "https://127.0.0.1:" + secured.getPort(),
            "ETCDCTL_CACERT", certificate,
            "ETCDCTL_CERT", certificate,
            "ETCDCTL_KEY", key));
    System.exit(0);
  }

  private static NettyServerBuilder server() {
    return NettyServerBuilder.forAddress(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  private static Server start(NettyServerBuilder server) throws IOException {
    return server.addService(new Keys()).build().start();
  }

  private static void run(Map<String, String> environment) {
    for (List<String> command :
        List.of(
            List.of("get", "a"),
            List.of("-w", "json", "get", "a"),
            List.of("put", "a", "b"),
            List.of("del", "a"),
            List.of("member", "list"),
            List.of("endpoint", "status"),
            List.of("endpoint", "health"),
            List.of("lease", "list"))) {
      PrintWriter out = new PrintWriter(ByteText.writer(OutputStream.nullOutputStream()), true);
      var unused = BalsaCtl.execute(InputStream.nullInputStream(), environment, out, out, command);
    }
  }
}
