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
}
