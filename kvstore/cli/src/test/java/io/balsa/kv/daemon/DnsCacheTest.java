package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A server process doesn't cache DNS answers. The JVM of the test can't show this, because its cache is already active. */
@Timeout(60)
final class DnsCacheTest {

  /** Resolves the host in the argument each time it reads a line. */
  static final class Lookups {
    public static void main(String[] args) throws IOException {
      BalsaMain.disableDnsCache();
      BufferedReader requests =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      while (requests.readLine() != null) {
        System.out.println(address(args[0]));
      }
    }

    private static String address(String host) {
      try {
        return InetAddress.getByName(host).getHostAddress();
      } catch (UnknownHostException e) {
        return "unknown";
      }
    }
  }

  @Test
  void everyLookupReturnsCurrentAddress(@TempDir Path dir) throws IOException {
    Path hosts = Files.writeString(dir.resolve("hosts"), "127.0.0.1 localhost\n");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                Lookups.class.getName(),
                "member_1")
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (Writer requests = process.outputWriter(StandardCharsets.UTF_8);
        BufferedReader answers = process.inputReader(StandardCharsets.UTF_8)) {
      for (String address : List.of("unknown", "10.0.0.1", "10.0.0.2")) {
        if (!address.equals("unknown")) {
          Files.writeString(hosts, address + " member_1\n");
        }
        requests.write("\n");
        requests.flush();
        assertThat(answers.readLine()).isEqualTo(address);
      }
    } finally {
      process.destroyForcibly();
    }
  }
}
