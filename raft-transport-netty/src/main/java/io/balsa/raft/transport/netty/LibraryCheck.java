package io.balsa.raft.transport.netty;

import com.google.protobuf.MapFieldReflectionAccessor;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.util.function.Supplier;

/** Refuses versions of libraries with which the transport would start, but never connect. */
final class LibraryCheck {
  private LibraryCheck() {}

  /** Loads the newest class that the transport needs of each library, and a generated message. */
  static void run() {
    String protobuf = "com.google.protobuf:protobuf-java to 3.25.x, or to 4.28.0 or newer";
    require(protobuf, () -> MapFieldReflectionAccessor.class);
    require(protobuf, () -> Hello.newBuilder().build());
    require("io.netty:netty-bom to 4.1.133.Final or newer", () -> NioDomainSocketChannel.class);
  }

  private static void require(String version, Supplier<Object> probe) {
    try {
      var unused = probe.get();
    } catch (LinkageError e) {
      throw new InvalidConfigException(
          "the transport can't use the application's libraries: set " + version + " (" + e + ")");
    }
  }
}
