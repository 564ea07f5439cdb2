package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.balsa.application.Application;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeId;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.resolver.AddressResolver;
import io.netty.util.concurrent.EventExecutor;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** Starts {@link Application} in a JVM of its own, as a Java module. */
@Timeout(120)
@Tag("slow")
final class ApplicationTest {
  private static final List<Class<?>> BALSA = List.of(RaftNode.class, NettyTransport.class);

  /** One class of each library at run time. */
  private static final List<Class<?>> LIBRARIES =
      List.of(
          Logger.class,
          Message.class,
          ByteBuf.class,
          ByteToMessageDecoder.class,
          EventExecutor.class,
          SslHandler.class,
          AddressResolver.class,
          Channel.class,
          Epoll.class,
          UnixChannel.class);

  @Test
  void applicationRunsAsModuleWithoutFlags(@TempDir Path application) throws Exception {
    String modulePath = join(Stream.concat(BALSA.stream(), LIBRARIES.stream()));
    compile(application, modulePath);

    assertThat(
            run(
                "--module-path",
                modulePath + File.pathSeparator + application,
                "--module",
                "io.balsa.application/" + Application.class.getName()))
        .isEqualToIgnoringNewLines("io.balsa.raft.transport.netty: hello");
  }

  private static void compile(Path output, String modulePath) throws IOException {
    Path descriptor = output.resolve("module-info.java");
    Files.writeString(
        descriptor, "module io.balsa.application { requires io.balsa.raft.transport.netty; }");
    Path source = Path.of("src/test/java", Application.class.getName().replace('.', '/') + ".java");
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "--module-path",
                modulePath,
                "-d",
                output.toString(),
                descriptor.toString(),
                source.toString());
    assertThat(status).isZero();
  }

  private static ProcessBuilder java(String... arguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of(arguments));
    for (InetSocketAddress address :
        FreePorts.forNodes(NodeId.of("n1"), NodeId.of("n2")).values()) {
      command.add(String.valueOf(address.getPort()));
    }
    return new ProcessBuilder(command);
  }

  private static String run(String... arguments) throws Exception {
    Process process = java(arguments).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    return output;
  }

  private static String join(Stream<Class<?>> classes) {
    return classes
        .map(type -> locationOf(type).toString())
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static Path locationOf(Class<?> type) {
    try {
      return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }
}
