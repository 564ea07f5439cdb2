package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** One replica of an object, which a test drives without a node. */
final class LocalReplica implements CommandContext {
  final StateMachine<Bytes> machine;
  final List<Bytes> events = new ArrayList<>();

  /** The digests of all results and events, in order. */
  final List<Long> digests = new ArrayList<>();

  private int finalized;

  LocalReplica(Function<Path, StateMachine<Bytes>> hosting, int finalized) {
    this.machine = hosting.apply(Path.of(""));
    machine.attach(this);
    finalizeVersion(finalized);
  }

  void finalizeVersion(int version) {
    finalized = version;
    machine.onVersionFinalized(version);
  }

  /** Returns a client with this version of the interface. */
  <T> T client(Class<T> type) {
    return client(type, Map.of());
  }

  <T> T client(Class<T> type, Map<String, Class<?>> variables) {
    Operations<T> operations =
        new Operations<>("object", type, new ValueType.Factory(Codec.json(), variables));
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          Operation operation = operations.get(Operation.id(method));
          Bytes call = Bytes.wrap(operation.encodeCall(arguments).toByteArray());
          if (operation.isQuery()) {
            return operation.decodeResult(machine.query(call));
          }
          Bytes result = machine.apply(new EntryId(1, 1), call);
          digests.add(machine.digestResult(result));
          return operation.decodeResult(result);
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  byte[] snapshot() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    machine.capture().writeTo(new DataOutputStream(out));
    return out.toByteArray();
  }

  LocalReplica restoredFrom(LocalReplica other) throws IOException {
    restore(new ByteArrayInputStream(other.snapshot()));
    finalizeVersion(other.finalized);
    return this;
  }

  void restore(InputStream snapshot) throws IOException {
    machine.restore(SnapshotMeta.NONE, new DataInputStream(snapshot));
  }

  long stateDigest() {
    return machine.captureDigest(finalized).orElseThrow().getAsLong();
  }

  @Override
  public Instant time() {
    return Instant.EPOCH;
  }

  @Override
  public int version() {
    return finalized;
  }

  @Override
  public long session() {
    return 1;
  }

  @Override
  public void publish(Bytes key, Bytes value) {
    events.add(value);
    digests.add(machine.digestEvent(value));
  }
}
