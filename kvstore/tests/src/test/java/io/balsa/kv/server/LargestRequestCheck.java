package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A put of the largest size that the flags allow. It needs several seconds of CPU time within the request's timeout, so no other
 * tests may run beside it. Its name keeps it out of the parallel builds; {@code .ci/run} and the checks for a tag run it.
 */
@Timeout(120)
final class LargestRequestCheck {
  private static final int REQUEST_BYTES_MAX = 60 << 20;

  @Test
  void largestPossibleRequestIsReplicated(@TempDir Path dir) {
    List<String> flags =
        List.of("--max-request-bytes=" + REQUEST_BYTES_MAX, "--election-timeout=3000");
    PutRequest huge =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[REQUEST_BYTES_MAX - 100]))
            .build();
    try (Cluster cluster = TestClusters.balsaProcesses(dir, 2, "1g", flags);
        MemberClient client = new MemberClient(cluster, 0)) {
      assertThat(new AuthClient(client.channel()).kv().put(huge).getHeader().getRevision())
          .isEqualTo(2);

      for (ClusterMember member : cluster.members()) {
        cluster.await(
            () -> member.status().map(status -> status.getHeader().getRevision()).orElse(0L) == 2);
      }
    }
  }
}
