package io.balsa.kv.ctl.client;

import io.balsa.kv.model.UserText;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;

/** The name under which {@code balsactl} was called. Under a name of etcd's tools, it has their defaults and output. */
public enum Program {
  BALSACTL,
  ETCDCTL,
  ETCDUTL;

  /** Reads the name from the variable that the launcher sets. */
  public static Program of(Map<String, String> environment) {
    return switch (environment.getOrDefault("BALSA_PROGRAM", "")) {
      case "etcdctl" -> ETCDCTL;
      case "etcdutl" -> ETCDUTL;
      default -> BALSACTL;
    };
  }

  public static Program of(CommandSpec command) {
    return of(Invocation.of(command).environment());
  }

  public boolean isEtcdTool() {
    return this != BALSACTL;
  }

  /** Returns the line that reports a failure. */
  public String error(String message) {
    return (isEtcdTool() ? "Error: " : "balsactl: ") + UserText.line(message);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
