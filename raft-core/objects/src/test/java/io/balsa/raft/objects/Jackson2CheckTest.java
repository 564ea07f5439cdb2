package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.balsa.raft.model.InvalidConfigException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;

final class Jackson2CheckTest {
  sealed interface Union {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(OnComponent.class))
  interface Listed {}

  @JsonNaming
  record OnClass(int orderId) implements Union {}

  record OnComponent(@JsonNaming int orderId) implements Listed {}

  record InUnion(List<Union> all) {}

  record InKey(Map<OnClass, String> all) {}

  record InSubtype(Listed[] all) {}

  @ParameterizedTest
  @ValueSource(
      classes = {OnClass.class, OnComponent.class, InUnion.class, InKey.class, InSubtype.class})
  void annotationThatWouldBeIgnoredIsRefusedAtTheDeclaration(Class<?> type) {
    assertThatThrownBy(() -> ReplicatedMap.hosting(String.class, type))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("JsonNaming in ", "Jackson 2", "tools.jackson.databind");
  }

  @JsonNaming
  @tools.jackson.databind.annotation.JsonNaming(SnakeCaseStrategy.class)
  record ForBoth(int orderId) {}

  @Test
  void classMayServeBothVersions() throws IOException {
    Codec.json().check(ForBoth.class);
    assertThat(Codec.json().encode(new ForBoth(1), ForBoth.class).toUtf8())
        .isEqualTo("{\"order_id\":1}");
  }
}
