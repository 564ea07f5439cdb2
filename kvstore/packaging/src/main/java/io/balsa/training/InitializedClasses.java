package io.balsa.training;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/** Records which classes this JVM initializes. Java has no API for this, so it reads the JVM's log. */
record InitializedClasses(Path log) {
  /** Doesn't match hidden classes, which can't be loaded by name. */
  private static final Pattern LINE = Pattern.compile("Initializing '([\\w/$]+)'");

  void start() throws JMException {
    setLevel("info");
  }

  /** Returns the names of the classes since {@link #start}, in the order of their initialization. */
  List<String> stop() throws JMException, IOException {
    setLevel("off");
    return LINE.matcher(Files.readString(log))
        .results()
        .map(line -> line.group(1).replace('/', '.'))
        .filter(name -> !name.matches(".*\\.\\$Proxy\\d+|java\\.lang\\.invoke\\..*")) // Generated.
        .toList();
  }

  private void setLevel(String level) throws JMException {
    String[] arguments = {"output=\"" + log + "\"", "what=class+init=" + level};
    ManagementFactory.getPlatformMBeanServer()
        .invoke(
            new ObjectName("com.sun.management:type=DiagnosticCommand"),
            "vmLog",
            new Object[] {arguments},
            new String[] {String[].class.getName()});
  }
}
