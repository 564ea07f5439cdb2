package io.balsa.raft.transport.netty;

import com.google.protobuf.MapFieldReflectionAccessor;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.wire.FrameDecompressor;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refuses versions of libraries with which the transport would start, but never connect. */
final class LibraryCheck {
  private static final Logger log = LoggerFactory.getLogger(LibraryCheck.class);

  private LibraryCheck() {}

  /** Loads the newest class that the transport needs of each library, and a generated message. */
  static void run() {
    String protobuf = "com.google.protobuf:protobuf-java to 3.25.x, or to 4.28.0 or newer";
    require(protobuf, () -> MapFieldReflectionAccessor.class);
    require(protobuf, () -> Hello.newBuilder().build());
    require("io.netty:netty-bom to 4.1.133.Final or newer", () -> NioDomainSocketChannel.class);
  }

  /**
   * Returns the wanted setting if the optional zstd library loads, and otherwise {@code NEVER}. Fails if {@code ALWAYS} is wanted
   * without the library.
   */
  static Compression supported(Compression wanted) {
    try {
      if (wanted != Compression.NEVER) {
        new FrameDecompressor(PooledByteBufAllocator.DEFAULT, 0).close();
      }
      return wanted;
    } catch (LinkageError e) {
      String problem =
          "compression between members needs com.github.luben:zstd-jni 1.6.0-1 or newer";
      if (wanted == Compression.ALWAYS) {
        throw new InvalidConfigException(problem + " (" + e + ")");
      }
      if (!(e instanceof NoClassDefFoundError)) {
        log.warn("{}; continuing without it ({})", problem, e.toString());
      }
      return Compression.NEVER;
    }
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
