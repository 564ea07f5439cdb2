package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.ArchiveLocation;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ArchiveUrlTest {
  @ParameterizedTest
  @ValueSource(strings = {"s3://id:hunter2@b/x", "file://relative/x", "/x"})
  void invalidUrlIsAUsageErrorWithoutSecrets(String url) {
    assertThatThrownBy(() -> ArchiveLocation.open(url, Optional.empty()))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("s3://BUCKET/PREFIX")
        .hasMessageNotContaining("hunter2");
  }
}
