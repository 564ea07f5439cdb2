package io.balsa.kv.executable;

import io.balsa.kv.ctl.BalsaCtl;
import io.balsa.kv.daemon.BalsaMain;
import java.io.IOException;

/**
 * The main class of the executable that GraalVM builds (the Maven profile {@code native}). It contains both programs,
 * because two executables would each contain the same libraries. The launchers select the program by the name of its main
 * class.
 */
final class NativeMain {
  private NativeMain() {}

  public static void main(String[] args) throws IOException {
    if (BalsaCtl.class.getName().equals(System.getenv("BALSA_MAIN"))) {
      BalsaCtl.main(args);
    } else {
      BalsaMain.runPeriodically(new MemoryTrimmer(), MemoryTrimmer.PERIOD_SECONDS);
      BalsaMain.runAndExit(args);
    }
  }
}
