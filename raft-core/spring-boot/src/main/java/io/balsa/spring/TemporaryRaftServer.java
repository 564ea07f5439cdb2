package io.balsa.spring;

import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.server.RaftServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.annotation.Bean;
import org.springframework.util.FileSystemUtils;

/**
 * Gives a test, or a run during development, a new cluster of its own: {@code @Import(TemporaryRaftServer.class)}. Its one server
 * opens no port, ignores the configured hosts and directory, and is deleted with the context.
 *
 * <p>This is a class for the test sources and not a property, so that no deployment can give each instance locks of its own.
 */
public class TemporaryRaftServer implements DisposableBean {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Path directory;

  TemporaryRaftServer() throws IOException {
    directory = Files.createTempDirectory("balsa-");
  }

  @Bean
  RaftServer raftServer(List<RaftServerCustomizer> customizers) {
    LoggerFactory.getLogger(TemporaryRaftServer.class)
        .warn("this process shares its locks and data with no other, and forgets them");
    RaftServer.Builder builder = RaftServer.builder("temporary", directory, "temporary=temporary");
    customizers.forEach(customizer -> customizer.customize(builder));
    RaftServer server = builder.network(new MemoryNetwork()).start();
    try {
      server.admin().bootstrap();
      server.admin().awaitReady(PATIENCE);
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  @Override
  public void destroy() throws IOException {
    FileSystemUtils.deleteRecursively(directory);
  }
}
