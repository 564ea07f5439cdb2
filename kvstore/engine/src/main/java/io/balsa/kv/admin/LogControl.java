package io.balsa.kv.admin;

/** Changes the log level of the process. Only the program that has configured the logging may provide an instance. Thread-safe. */
public interface LogControl {
  /** Returns the level of {@code --log-level}. */
  String configuredLevel();

  /** @param level debug, info, warn or error */
  void setLevel(String level);
}
