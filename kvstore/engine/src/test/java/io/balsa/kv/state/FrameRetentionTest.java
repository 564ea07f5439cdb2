package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower's commands are slices of a network frame. The tests overwrite the frame to find objects that retain it. */
final class FrameRetentionTest {
  @Test
  void eventsAndResponsesDoNotRetainTheFrame() {
    TxnRequest txn =
        KvFixture.txnRequest(
            RequestOp.newBuilder()
                .setRequestPut(KvFixture.putRequest("a", "new").setPrevKv(true))
                .build(),
            KvFixture.rangeOp("a", 0),
            RequestOp.newBuilder()
                .setRequestDeleteRange(
                    DeleteRangeRequest.newBuilder().setKey(bytes("b")).setPrevKv(true))
                .build());
    byte[] frame = CommandCodec.encode(KvCommand.newBuilder().setTxn(txn)).toByteArray();
    List<Object> outputs = new ArrayList<>();
    try (KvFixture kv = new KvFixture()) {
      kv.put("a", "old");
      kv.put("b", "old");
      kv.machine.addListener(
          new ApplyListener() {
            @Override
            public void onApplied(List<RevisionEvents> revisions, long revision) {
              outputs.addAll(revisions);
            }
          });
      outputs.add(kv.machine.apply(new EntryId(kv.term, 3), Bytes.wrap(frame)));
    }
    String before = outputs.toString();

    Arrays.fill(frame, (byte) 0);

    assertThat(outputs).hasSize(2).hasToString(before);
  }

  @Test
  void commandWithoutKeysDoesNotRetainTheFrame() {
    TokenIssue token = TokenIssue.newBuilder().setDigest(bytes("digest")).build();
    byte[] frame = CommandCodec.encode(KvCommand.newBuilder().setTokenIssue(token)).toByteArray();
    KvCommand decoded = CommandCodec.decode(Bytes.wrap(frame));

    Arrays.fill(frame, (byte) 0);

    assertThat(decoded.getTokenIssue()).isEqualTo(token);
  }
}
