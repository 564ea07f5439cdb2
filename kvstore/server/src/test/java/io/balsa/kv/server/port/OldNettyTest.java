package io.balsa.kv.server.port;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Frameworks such as Spring Boot 3 and Quarkus replace the embedded store's version of Netty by 4.1. */
class OldNettyTest {
  /**
   * Searches the bytes, because javac 25 also names classes in stack maps that the source doesn't name
   * (findings/javac-switch-common-superclass.sh).
   */
  @Test
  void serverRefersToNoEventLoopThatNetty41Lacks() throws IOException {
    List<Path> classes;
    try (Stream<Path> files = Files.walk(Path.of("target/classes"))) {
      classes = files.filter(file -> file.toString().endsWith(".class")).toList();
    }
    assertThat(classes).isNotEmpty();
    for (Path file : classes) {
      assertThat(Files.readString(file, ISO_8859_1).contains("IoEventLoop"))
          .as("%s refers to an event loop of Netty 4.2", file)
          .isFalse();
    }
  }
}
