package pinned.run;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.ctl.BalsaCtl;
import io.balsa.kv.embedded.EmbeddedStore;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the commands of {@code balsactl} in the README and the store's tutorial. */
@Timeout(120)
final class StoreCommandsTest {
  @Test
  void greetingSurvivesTheLossOfMembers() {
    try (EmbeddedStore store = EmbeddedStore.builder().members(3).start()) {
      List<String> members = store.endpoints().stream().map(URI::getAuthority).toList();
      Map<String, String> none = Map.of();
      Map<String, String> all = Map.of("ETCDCTL_ENDPOINTS", String.join(",", members));

      assertThat(balsactl(none, "put", "greeting", "hello", "--endpoints", members.get(0))).isEqualTo("OK");
      assertThat(balsactl(all, "get", "greeting")).isEqualTo("greeting|hello");
      assertThat(balsactl(all, "doctor")).contains("3 of 3 voters work");

      store.stopMember(0);
      assertThat(balsactl(none, "get", "greeting", "--endpoints", members.get(1))).isEqualTo("greeting|hello");
      assertThat(balsactl(all, "put", "greeting", "hello again")).isEqualTo("OK");
      assertThat(balsactl(none, "get", "greeting", "--endpoints", members.get(2))).isEqualTo("greeting|hello again");

      store.stopMember(1);
      assertThat(balsactl(all, "get", "greeting", "--consistency=s")).isEqualTo("greeting|hello again");
    }
  }

  /** Returns the lines of the output and the errors, separated by bars. */
  private static String balsactl(Map<String, String> environment, String... arguments) {
    StringWriter output = new StringWriter();
    PrintWriter out = new PrintWriter(output, true);
    BalsaCtl.execute(InputStream.nullInputStream(), environment, out, out, List.of(arguments));
    return output.toString().lines().collect(joining("|"));
  }
}
