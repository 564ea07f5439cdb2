package io.balsa.kv.ctl.undo;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KubernetesNamespaceTest {
  @ParameterizedTest
  @CsvSource({
    "namespaces/shop,shop",
    "pods/shop/specs,shop",
    "pods/shop2/shop,shop2",
    "services/specs/shop/web,shop",
    "example.com/specs/shop/a,shop",
    "example.com/shop/shop,none",
    "clusterroles/shop,none"
  })
  void keyBelongsOnlyToItsNamespace(String path, String owner) {
    ByteString key = ByteString.copyFromUtf8("/registry/" + path);
    for (String name : List.of("shop", "shop2", "specs")) {
      assertThat(new KubernetesNamespace("/registry/", name).contains(key))
          .as(name)
          .isEqualTo(name.equals(owner));
    }
  }

  /** The protobuf values have the envelope of k8s.io/apimachinery's runtime.Unknown, and the field numbers of its generated.proto. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"metadata":{"name":"a","deletionTimestamp":"2026-03-01T14:30:00Z"}} | TERMINATING
          {"metadata":{"deletionTimestamp":null,"annotations":{"deletionTimestamp":"x"}}} | ACTIVE
          6b3873000a040a027631120d0a0b0a0161420208014a020802 | TERMINATING
          6b3873000a040a02763112090a070a016142020801 | ACTIVE
          6b3873000a040a0276 | UNREADABLE
          k8s:enc:aescbc:v1:key1:... | UNREADABLE
          """)
  void phaseIsReadFromJsonAndProtobuf(String value, KubernetesNamespace.Phase phase) {
    ByteString bytes =
        value.startsWith("6b") ? ByteString.fromHex(value) : ByteString.copyFromUtf8(value);
    assertThat(KubernetesNamespace.phaseOf(bytes)).isEqualTo(phase);
  }
}
