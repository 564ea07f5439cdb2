package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.UsageException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ProgramSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "BALSA_BACKUP_URL, rename it to ETCD_BALSA_BACKUP_URL",
    "BALSA_BACKUP_KEY, rename it to ETCD_BALSA_BACKUP_KEY_FILE",
    "ETCD_BALSA_BAKUP_URL, rename it to ETCD_BALSA_BACKUP_URL",
    "ETCD_BLASA_BACKUP_URL, rename it to ETCD_BALSA_BACKUP_URL",
    "ETCD_BALSA_ARCHIVE, correct it",
    "BALSA_DATA_DIR, rename it to ETCD_DATA_DIR",
    "ETCD_CLIENT_CERT_AUHT, rename it to ETCD_CLIENT_CERT_AUTH",
    "BALSA_HAEP, rename it to BALSA_HEAP",
    "ETCD_BALSA_HEAP, rename it to BALSA_HEAP",
    "BALSA_HEAP_SIZE, rename it to BALSA_HEAP"
  })
  void variableThatIsMeantAsSettingIsRefused(String variable, String advice) {
    assertThatThrownBy(() -> parse(variable))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(variable + " is no setting: " + advice);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BALSA_HEAP",
        "BALSA_VERSION",
        "BALSA_HOME",
        "BALSA_SERVICE_HOST",
        "BALSA_PORT_2379_TCP_ADDR",
        "ETCD_BALSA_SERVICE_PORT_CLIENT",
        "ETCD_BALSA_CLIENT_PORT",
        "ETCD_PEER_CA_FILE",
        "ETCD_UNSUPPORTED_ARCH"
      })
  void variablesOfOthersDoNotPreventTheStart(String variable) {
    assertThatCode(() -> parse(variable)).doesNotThrowAnyException();
  }

  @Test
  void scriptMayPassItsVariableOnToTheFlag() {
    assertThatCode(() -> parse("BALSA_DATA_DIR", "--data-dir=x")).doesNotThrowAnyException();
  }

  private static void parse(String variable, String... args) {
    var _ = ProgramSettings.load(List.of(args), Map.of(variable, "x"));
  }
}
