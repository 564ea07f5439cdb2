package io.balsa.raft.runtime;

import io.balsa.raft.spi.RaftRuntime.Origin;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The names of this machine and process, which are looked up at the first use. Thread-safe. */
final class ThisProcess {
  private static final String HOST = hostName();
  private static final long PID = ProcessHandle.current().pid();

  private ThisProcess() {}

  static Origin origin(Thread thread) {
    String name = thread.getName();
    return new Origin(HOST, PID, name + (name.isEmpty() ? "#" : " #") + thread.threadId());
  }

  /** Asks Linux first, because Java also resolves the name, which can be slow or fail. */
  private static String hostName() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException notLinux) {
      try {
        return InetAddress.getLocalHost().getHostName();
      } catch (UnknownHostException e) {
        return "";
      }
    }
  }
}
