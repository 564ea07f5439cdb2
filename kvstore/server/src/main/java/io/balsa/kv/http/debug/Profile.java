package io.balsa.kv.http.debug;

import java.io.IOException;
import java.io.InputStream;
import java.text.ParseException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import jdk.jfr.Configuration;
import jdk.jfr.EventType;
import jdk.jfr.FlightRecorder;
import jdk.jfr.FlightRecorderListener;
import jdk.jfr.Recording;
import jdk.jfr.RecordingState;

/** A Flight Recorder recording without the environment, properties, command lines or messages of exceptions. Thread-safe. */
final class Profile implements FlightRecorderListener, AutoCloseable {
  private static final long BYTES_MAX = 256 << 20;

  /** The events that may be recorded. A list of forbidden events would miss those of later JDKs and of libraries. */
  private static final Pattern ALLOWED =
      Pattern.compile(
          """
          jdk[.](ExecutionSample | NativeMethodSample | CPULoad | CPUInformation | ThreadCPULoad | ThreadContextSwitchRate
          | ObjectAllocationSample | ThreadAllocationStatistics | DirectBufferStatistics | PhysicalMemory | ResidentSetSize
          | Thread(Start|End|Sleep|Park) | JavaThreadStatistics | JavaMonitor(Enter|Wait|Inflate)
          | File(Force|Read|Write) | Socket(Read|Write) | Container(CPUUsage|CPUThrottling|MemoryUsage|IOUsage)
          | [A-Za-z1]*GarbageCollection | GC[A-Za-z0-9]+ | MetaspaceSummary | SafepointBegin | ExecuteVMOperation
          | Compilation | CompilerStatistics | Deoptimization | CodeCache(Full|Statistics) | ExceptionStatistics
          | ActiveSetting | DataLoss)
          """,
          Pattern.COMMENTS);

  private final Recording recording;
  private volatile boolean isShared;

  private Profile(Recording recording) {
    this.recording = recording;
  }

  static Profile start() throws IOException, ParseException {
    Map<String, String> settings =
        new HashMap<>(Configuration.getConfiguration("profile").getSettings());
    settings.keySet().removeIf(key -> !isAllowed(key.substring(0, key.indexOf('#'))));
    for (EventType type : FlightRecorder.getFlightRecorder().getEventTypes()) {
      if (!isAllowed(type.getName())) {
        settings.put(type.getName() + "#enabled", "false");
      }
    }
    Profile profile = new Profile(new Recording(settings));
    try {
      FlightRecorder.addListener(profile);
      profile.requireAlone();
      profile.recording.setMaxSize(BYTES_MAX);
      profile.recording.start();
      return profile;
    } catch (IOException | RuntimeException e) {
      profile.close();
      throw e;
    }
  }

  private static boolean isAllowed(String event) {
    return ALLOWED.matcher(event).matches();
  }

  /** Ends the recording, and returns its file. */
  InputStream stop() throws IOException {
    recording.stop();
    requireAlone();
    InputStream file = recording.getStream(null, null);
    if (file == null) {
      throw new IOException("the recording is empty");
    }
    return file;
  }

  /** Fails if another recording has run, because the recordings of a JVM receive each other's events. */
  private void requireAlone() throws IOException {
    FlightRecorder.getFlightRecorder().getRecordings().stream()
        .filter(other -> other.getState() == RecordingState.RUNNING)
        .forEach(this::recordingStateChanged);
    if (isShared) {
      throw new IOException(
          "another recording of this JVM could add secrets to the profile; stop it, or use jcmd JFR.dump");
    }
  }

  @Override
  public void recordingStateChanged(Recording changed) {
    if (changed.getId() != recording.getId()) {
      isShared = true;
    }
  }

  @Override
  public void close() {
    FlightRecorder.removeListener(this);
    recording.close();
  }
}
