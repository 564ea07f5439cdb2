package io.balsa.examples.bench.micro;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A key-value state on RocksDB, whose files are deleted when it is closed. Not thread-safe. */
final class TemporaryState implements AutoCloseable {
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  private final Path dir = Trees.temporary("balsa-micro-");
  private final KvStateMachine machine = KvStateMachine.open(dir, KvStateConfig.DEFAULT);
  private long index;

  static ByteString key(int number) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
  }

  KvStateMachine machine() {
    return machine;
  }

  /** Applies one batch of puts to consecutive keys. */
  List<KvResult> put(int fromKey, int count) {
    List<Entry> entries = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      PutRequest put = PutRequest.newBuilder().setKey(key(fromKey + i)).setValue(VALUE).build();
      entries.add(
          Entry.command(
              new EntryId(1, ++index), CommandCodec.encode(KvCommand.newBuilder().setPut(put))));
    }
    return machine.applyAll(entries, entries.get(count - 1).id());
  }

  @Override
  public void close() {
    machine.close();
    Trees.delete(dir);
  }
}
