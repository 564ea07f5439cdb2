package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.snapshot.StateSource;
import java.io.PrintWriter;

/** Prints the progress of a long task, one line for each tenth of large files. Not thread-safe. */
final class ByteProgress implements StateSource.Progress {
  private static final int LINES = 10;
  private static final long STEP_BYTES_MIN = 64 << 20;

  private final PrintWriter out;
  private final String verb;
  private long reported;

  /** @param verb the task in the past tense */
  ByteProgress(PrintWriter out, String verb) {
    this.out = out;
    this.verb = verb;
  }

  @Override
  public void onProgress(long bytes, long total) {
    if (bytes - reported >= Math.max(STEP_BYTES_MIN, total / LINES)) {
      reported = bytes;
      out.println(Output.bytes(bytes) + " of " + Output.bytes(total) + " " + verb);
      out.flush();
    }
  }
}
