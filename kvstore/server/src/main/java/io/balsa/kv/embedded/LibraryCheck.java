package io.balsa.kv.embedded;

import com.google.gson.Strictness;
import com.google.protobuf.util.JsonFormat;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.PutRequest;
import io.grpc.StatusOr;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.NettyServerBuilder;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import java.lang.invoke.MethodHandles;
import java.net.URL;
import java.util.List;
import java.util.concurrent.Callable;
import org.rocksdb.RocksDB;

/**
 * Refuses libraries of the application that a member can't use. It tries the libraries instead of reading their
 * versions, which repackaged jars lose.
 */
final class LibraryCheck {
  private static final String REFUSAL = "the store can't use the application's libraries: ";
  private static final int ROCKSDB_MAJOR_MIN = 11;

  private LibraryCheck() {}

  static void run() {
    refuseShadedBesidePlain();
    require("com.google.code.gson:gson to 2.11.0", () -> Strictness.STRICT);
    require(
        "com.google.protobuf:protobuf-bom to 4.33.2",
        () -> JsonFormat.printer().print(PutRequest.getDefaultInstance()));
    require(
        "io.netty:netty-bom to 4.1.133.Final",
        () -> new HttpDecoderConfig().setStrictLineParsing(true));
    require(
        "io.grpc:grpc-bom to 1.81.0",
        () ->
            List.of(
                StatusOr.class,
                NettyServerBuilder.forPort(0),
                InProcessServerBuilder.forName("probe")));
    // Check Netty's version now. With an incompatible one, gRPC would fail only at its first
    // connection.
    require(
        "io.netty:netty-bom to the version in the POM of io.grpc:grpc-netty",
        () -> MethodHandles.lookup().ensureInitialized(GrpcHttp2ConnectionHandler.class));
    require(
        "io.prometheus:prometheus-metrics-bom to 1.3.10",
        () -> ExpositionFormats.init().getPrometheusTextFormatWriter().isAvailable());
    RocksDB.loadLibrary();
    if (RocksDB.rocksdbVersion().getMajor() < ROCKSDB_MAJOR_MIN) {
      throw new StartupException(
          REFUSAL + "set org.rocksdb:rocksdbjni to " + ROCKSDB_MAJOR_MIN + ".x or newer");
    }
  }

  /**
   * Refuses a class path with both the shaded and the plain jars. Both contain the client, with different gRPC types in its
   * signatures.
   */
  private static void refuseShadedBesidePlain() {
    ClassLoader loader = LibraryCheck.class.getClassLoader();
    List<URL> clients =
        loader.resources("io/balsa/kv/client/StoreClient.class").distinct().toList();
    long shaded = loader.resources("io/balsa/shaded/raft/RaftNode.class").distinct().count();
    if (shaded > 0 && clients.size() > shaded) {
      throw new StartupException(
          REFUSAL + "remove either io.balsa:balsa-kv-shaded or the other balsa-kv* " + clients);
    }
  }

  private static void require(String version, Callable<Object> probe) {
    try {
      var unused = probe.call();
    } catch (LinkageError | Exception e) {
      throw new StartupException(
          REFUSAL + "set " + version + " or newer, or use io.balsa:balsa-kv-shaded", e);
    }
  }
}
