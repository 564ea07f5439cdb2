package io.balsa.examples.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogErrorsTest {
  @TempDir private Path dir;

  @Test
  void sameErrorsOfDifferentObjectsAreOneKind() throws IOException {
    Path log =
        Files.writeString(
            dir.resolve("log"),
            """
            E1220 23:49:00.100000    1000 options.go:205] The manifest file is empty, ignoring.
            I1220 23:49:00.100000    1000 options.go:205] "Not an error" err="none"
            E1220 23:49:01.200000    1000 event.go:374] "Unable to write" err="Post \\"https://127.0.0.1:1/a\\": dial tcp 127.0.0.1:1: connect: connection refused" event="&Event{x: 1}"
            E1220 23:49:01.300000    1000 event.go:279] "Unable to write" err="Patch \\"https://127.0.0.1:1/b\\": dial tcp 127.0.0.1:1: connect: connection refused"
            E1220 23:49:02.400000    1000 reflector.go:227] "Failed to watch" err="pods is forbidden: User \\"system:a\\" cannot list resource \\"pods\\""
            E1220 23:49:02.400000    1000 reflector.go:227] "Failed to watch" err="pods is forbidden: User \\"system:a\\" cannot list resource \\"pods\\": RBAC: role \\"b\\" not found"
            """);

    assertThat(LogErrors.since(log, 1))
        .containsExactly("connection refused", "reflector.go: forbidden");
    assertThat(LogErrors.since(log, LogErrors.lines(log))).isEmpty();
  }

  /** The lines are from kube-scheduler 1.34.3, whose last attempt to renew its lease coincides with the deadline. */
  @Test
  void deadlineInTheRateLimiterIsOneKindInBothWordings() throws IOException {
    Path log =
        Files.writeString(
            dir.resolve("log"),
            """
            E0106 06:32:58.869428    1000 leaderelection.go:448] error retrieving resource lock a/b: client rate limiter Wait returned an error: context deadline exceeded
            E0106 06:34:36.767236    1000 leaderelection.go:448] error retrieving resource lock a/b: client rate limiter Wait returned an error: rate: Wait(n=1) would exceed context deadline
            """);

    assertThat(LogErrors.since(log, 0))
        .containsExactly("leaderelection.go: context deadline exceeded");
  }
}
