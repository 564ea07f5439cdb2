package io.balsa.raft.testkit.zoo;

import com.sun.tools.attach.AgentInitializationException;
import com.sun.tools.attach.AgentLoadException;
import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.jspecify.annotations.Nullable;

/** Lets this JVM change its own classes, if it was started with {@code -Djdk.attach.allowAttachSelf=true}. Thread-safe. */
public final class Agent {
  private static volatile @Nullable Instrumentation instrumentation;

  private Agent() {}

  /** Called by the JVM. */
  public static void agentmain(String arguments, Instrumentation granted) {
    instrumentation = granted;
  }

  /** Returns empty if the JVM doesn't allow it. */
  static synchronized Optional<Instrumentation> instrumentation() {
    if (instrumentation == null && Boolean.getBoolean("jdk.attach.allowAttachSelf")) {
      try {
        VirtualMachine self = VirtualMachine.attach(String.valueOf(ProcessHandle.current().pid()));
        self.loadAgent(writeJar().toString());
        self.detach();
      } catch (IOException
          | AttachNotSupportedException
          | AgentLoadException
          | AgentInitializationException e) {
        throw new IllegalStateException("can't attach an agent to this JVM", e);
      }
    }
    return Optional.ofNullable(instrumentation);
  }

  private static Path writeJar() throws IOException {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
    manifest.getMainAttributes().putValue("Agent-Class", Agent.class.getName());
    manifest.getMainAttributes().putValue("Can-Redefine-Classes", "true");
    Path jar = Files.createTempFile("balsa-agent", ".jar");
    jar.toFile().deleteOnExit();
    new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    return jar;
  }
}
