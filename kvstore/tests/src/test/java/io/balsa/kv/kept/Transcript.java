package io.balsa.kv.kept;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** All that a state machine computes from commands and that another release reads or compares, in lines for {@link Kept}. */
final class Transcript implements CommandContext {
  private final StateMachine<Bytes> machine;
  private final List<String> lines = new ArrayList<>();

  private Transcript(StateMachine<Bytes> machine) {
    this.machine = machine;
  }

  /** @param commands lines from {@link #command} */
  static List<String> of(StateMachine<Bytes> machine, List<String> commands) throws IOException {
    Transcript transcript = new Transcript(machine);
    machine.attach(transcript);
    transcript.addState(0);
    machine.onVersionFinalized(machine.version());
    long index = 0;
    for (String line : commands) {
      ByteString command = TextFormat.unescapeBytes(line.substring(line.indexOf(' ') + 1));
      Bytes result = machine.apply(new EntryId(1, ++index), Bytes.wrap(command.toByteArray()));
      transcript.add("result", result, machine.digestResult(result));
    }
    transcript.addState(machine.version());
    return transcript.lines;
  }

  static String command(Bytes command) {
    return "command " + TextFormat.escapeBytes(command.toByteArray());
  }

  private void addState(int version) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (Snapshot snapshot = machine.capture()) {
      snapshot.writeTo(new DataOutputStream(bytes));
    }
    long digest = machine.captureDigest(version).orElseThrow().getAsLong();
    add("snapshot", Bytes.wrap(bytes.toByteArray()), digest);
  }

  private void add(String topic, Bytes content, long digest) {
    lines.add(topic + " " + TextFormat.escapeBytes(content.toByteArray()));
    lines.add(topic + "-digest " + Long.toHexString(digest));
  }

  @Override
  public void publish(Bytes key, Bytes value) {
    lines.add("event-key " + TextFormat.escapeBytes(key.toByteArray()));
    add("event", value, machine.digestEvent(value));
  }

  @Override
  public long session() {
    return 1;
  }

  @Override
  public Instant time() {
    return Samples.INSTANT;
  }

  @Override
  public int version() {
    return machine.version();
  }
}
