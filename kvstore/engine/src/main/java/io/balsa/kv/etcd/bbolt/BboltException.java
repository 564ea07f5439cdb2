package io.balsa.kv.etcd.bbolt;

import java.io.IOException;

/** Thrown if a bbolt file is damaged or truncated. The message names the page and its offset. */
public final class BboltException extends IOException {
  private static final long serialVersionUID = 1L;

  BboltException(String message) {
    super(message);
  }
}
