package io.balsa.kv.simulator.history;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.raft.model.Entry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ObjLongConsumer;

/** Reports each committed command once, in order, before any member applies it. Must listen to all members. */
public final class CommandLog implements MemberListener {
  private final ObjLongConsumer<KvCommand> listener;
  private final Map<ByteString, Long> indexByValue = new HashMap<>();
  private long lastIndex;

  /** @param listener receives a command and its log index */
  public CommandLog(ObjLongConsumer<KvCommand> listener) {
    this.listener = listener;
  }

  @Override
  public void onApplying(MemberProcess process, List<Entry> commands) {
    for (Entry entry : commands) {
      if (entry.index() > lastIndex) {
        lastIndex = entry.index();
        KvCommand command = CommandCodec.decode(entry.payload());
        indexByValue.put(command.getPut().getValue(), lastIndex);
        addValues(command.getTxn());
        listener.accept(command, lastIndex);
      }
    }
  }

  private void addValues(TxnRequest txn) {
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp op : branch) {
        indexByValue.put(op.getRequestPut().getValue(), lastIndex);
        addValues(op.getRequestTxn());
      }
    }
  }

  public long lastIndex() {
    return lastIndex;
  }

  /** Returns the index of the last command that puts this value. */
  public long indexOf(ByteString value) {
    return Objects.requireNonNull(indexByValue.get(value), "no command puts this value");
  }
}
