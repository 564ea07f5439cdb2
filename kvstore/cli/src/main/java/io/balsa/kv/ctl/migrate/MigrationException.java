package io.balsa.kv.ctl.migrate;

import java.io.IOException;

/** Thrown if a migration can't continue. The message tells the operator what to do. */
final class MigrationException extends IOException {
  private static final long serialVersionUID = 1L;

  MigrationException(String message) {
    super(message);
  }
}
