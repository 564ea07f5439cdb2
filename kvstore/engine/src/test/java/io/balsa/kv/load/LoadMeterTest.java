package io.balsa.kv.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.LoadSource;
import io.balsa.kv.proto.admin.PrefixUsage;
import io.balsa.kv.proto.admin.RecentRejections;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadMeterTest {
  /** The seconds by which the meter divides its counts. The test's clock stands still, so this is the meter's shortest window. */
  private static final int SECONDS = 8;

  private final LoadMeter meter = new LoadMeter(() -> 0, ClientMemory.UNLIMITED);

  private void add(String client, String key, Usage usage) {
    meter.add(new ClientId(client, "10.0.0.1"), ByteString.copyFromUtf8(key), usage);
  }

  @ParameterizedTest
  @CsvSource({
    "/registry/pods/default/web-%d, /registry/pods/",
    "/registry/example.com/widgets/a/%d, /registry/example.com/widgets/",
    "/users/%d/name, /users/",
    "jobs/%d, jobs/",
    "session:%x, session:",
    "key%d, key",
    "counter, counter",
    "%x, (other keys)"
  })
  void keysAreGroupedWithoutConfiguration(String pattern, String prefix) {
    for (int i = 0; i < 1_000; i++) {
      add("ada", pattern.formatted(i), Usage.read(10));
    }
    assertThat(meter.report().getPrefixesList())
        .containsExactly(Usage.read(10).times(1_000.0 / SECONDS).toSource(prefix));
  }

  @Test
  void crowdHidesNeitherALateFloodNorAFewLargeLists() {
    for (int i = 0; i < 200_000; i++) {
      add("client-" + i, "/" + i + "/a", Usage.write(10, 0));
    }
    for (int i = 0; i < 100_000; i++) {
      add("", "/flood/" + i, Usage.write(10, 0));
    }
    add("lister", "/registry/pods/", Usage.read(80 << 20));

    LoadReport load = meter.report();
    assertThat(load.getTotal().getWritesPerSecond() * SECONDS).isEqualTo(300_000);
    assertThat(load.getClientsList()).map(LoadSource::getName).startsWith("10.0.0.1", "lister");
    assertThat(load.getClients(0).getWritesPerSecond() * SECONDS).isBetween(80_000f, 120_000f);
    assertThat(load.getPrefixesList())
        .map(LoadSource::getName)
        .containsExactly("(other keys)", "/flood/", "/registry/pods/");
  }

  @Test
  void loadIsForgottenAfterFiveIntervals() {
    add("ada", "a", Usage.REJECTION);
    for (int i = 0; i < 5; i++) {
      assertThat(meter.report().getClientsList()).hasSize(1);
      meter.nextInterval();
    }
    assertThat(meter.report().getClientsList()).isEmpty();
  }

  @Test
  void mergeAddsRatesButNotQuotas() {
    add("ada", "ada/1", Usage.read(0));
    LoadReport one =
        meter.report().toBuilder()
            .clearRejections()
            .addRejections(RecentRejections.newBuilder().setClient("ada").setPerSecond(2))
            .addQuotas(PrefixUsage.newBuilder().setPrefix("ada/").setUsedBytes(7))
            .build();

    LoadReport sum = LoadReports.merge(List.of(one, LoadReport.getDefaultInstance(), one));

    assertThat(sum.getClients(0).getReadsPerSecond() * SECONDS).isEqualTo(2);
    assertThat(sum.getRejections(0).getPerSecond()).isEqualTo(4);
    assertThat(sum.getQuotasList()).isEqualTo(one.getQuotasList());
  }
}
