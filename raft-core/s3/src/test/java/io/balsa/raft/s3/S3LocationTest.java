package io.balsa.raft.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.InvalidConfigException;
import java.net.URI;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class S3LocationTest {
  @Test
  void prefixIsAFolder() {
    assertThat(S3Location.parse(URI.create("s3://b")).prefix()).isEmpty();
    assertThat(S3Location.parse(URI.create("s3://b/x/")).prefix()).isEqualTo("x/");
    assertThat(S3Location.parse(URI.create("s3://b/x/y?endpoint=http://h:1&region=r")))
        .isEqualTo(
            new S3Location("b", "x/y/", Optional.of(URI.create("http://h:1")), Optional.of("r")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "s3://id:hunter2@b/x",
        "s3://b?secret=hunter2",
        "s3://b?endpoint=http://id:hunter2@h",
        "s3://b?endpoint=h:1",
        "s3:///x",
        "file://relative/x",
        "/x"
      })
  void invalidUrlIsRefusedWithoutRepeatingSecrets(String url) {
    assertThatThrownBy(() -> S3ObjectStore.at(URI.create(url)))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("s3://BUCKET/PREFIX")
        .hasMessageNotContaining("hunter2");
  }
}
