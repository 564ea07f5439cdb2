package io.balsa.test;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/** Keeps the end of what is written to it. Thread-safe. */
final class OutputTail extends OutputStream {
  private final byte[] ring;
  private long written;

  OutputTail(int capacity) {
    ring = new byte[capacity];
  }

  @Override
  public synchronized void write(int value) {
    ring[(int) (written++ % ring.length)] = (byte) value;
  }

  @Override
  public synchronized void write(byte[] bytes, int offset, int length) {
    for (int i = 0; i < length; i++) {
      write(bytes[offset + i]);
    }
  }

  synchronized void clear() {
    written = 0;
  }

  /** Removes and returns the text. Its first line says how much is missing, if anything is. */
  synchronized String take() {
    byte[] kept = new byte[(int) Math.min(written, ring.length)];
    long dropped = written - kept.length;
    for (int i = 0; i < kept.length; i++) {
      kept[i] = ring[(int) ((dropped + i) % ring.length)];
    }
    clear();
    String text = new String(kept, StandardCharsets.UTF_8);
    return dropped == 0 ? text : "(" + dropped + " earlier bytes are left out)\n" + text;
  }
}
