package io.balsa.test;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;

/**
 * Outside programs that some tests need. These tests are skipped without them, or fail if the property {@code balsa.test.require}
 * names them: {@code -Dbalsa.test.require=etcd,curl}, or {@code all}.
 */
public enum Prerequisite {
  ETCD("etcd, etcdctl and etcdutl 3.7"),
  KUBERNETES("the programs of Kubernetes' control plane"),
  CHROMIUM("Chromium"),
  CURL("curl");

  private static final String PROPERTY = "balsa.test.require";

  private final String programs;

  Prerequisite(String programs) {
    this.programs = programs;
  }

  /** Skips the running test if the programs aren't installed, or fails it if {@code balsa.test.require} names them. */
  public void assume(boolean isInstalled) {
    if (!isAvailable(isInstalled)) {
      Assumptions.abort(advice());
    }
  }

  /** Returns {@code isInstalled}, for a test that checks less without the programs. Fails if they are missing but required. */
  public boolean isAvailable(boolean isInstalled) {
    if (isRequired() && !isInstalled) {
      Assertions.fail(advice() + ", or remove it from -D" + PROPERTY);
    }
    return isInstalled;
  }

  private boolean isRequired() {
    String value = System.getProperty(PROPERTY, "");
    if (value.equals("all")) {
      return true;
    }
    List<String> required = value.isEmpty() ? List.of() : List.of(value.split(",", -1));
    List<String> known = Arrays.stream(values()).map(Prerequisite::id).toList();
    if (!known.containsAll(required)) {
      throw new IllegalArgumentException(
          "-D" + PROPERTY + " is " + value + ", but must be all or some of " + known);
    }
    return required.contains(id());
  }

  private String id() {
    return name().toLowerCase(Locale.ROOT);
  }

  private String advice() {
    return "this test needs " + programs + ": put " + id() + " on the PATH";
  }
}
