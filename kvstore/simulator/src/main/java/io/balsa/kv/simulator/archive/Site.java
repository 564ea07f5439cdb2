package io.balsa.kv.simulator.archive;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.ClaimBackupRequest;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A cluster as its operator sees it: what its members say about the archive, and the operator's commands. */
record Site(
    StoreRun run, Supplier<List<SimMember>> members, SimClient client, Recording recording) {
  String timeline() {
    return recording.state.timeline().getId();
  }

  List<BackupStatus> statuses() {
    return members.get().stream()
        .flatMap(member -> member.engine().stream())
        .map(engine -> engine.backup().status())
        .toList();
  }

  Optional<String> error() {
    return statuses().stream()
        .map(BackupStatus::getError)
        .filter(text -> !text.isEmpty())
        .findFirst();
  }

  boolean asksForClaim() {
    return statuses().stream()
        .anyMatch(status -> status.getError().contains("balsactl backup claim"));
  }

  /**
   * Makes this cluster the archive's owner, as {@code backup claim} does. Blocks until it has begun a new history (timeline) for
   * that.
   */
  void claim() {
    for (int attempt = 0; ; attempt++) {
      Reply<Message> reply =
          run.await(
              client.call(
                  Rpc.CLAIM_BACKUP, ClaimBackupRequest.newBuilder().setForce(true).build()));
      if (reply.isOk()) {
        run.reach("archive claimed");
        return;
      }
      run.check(attempt < 100, "CallsSucceed", "%s", reply);
      run.sleep(200 * MILLI);
    }
  }

  /** Puts a key and blocks for the response. Ignores a refusal, as when the store is full. */
  void write(String key) {
    run.await(
        client.call(Rpc.PUT, PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build()));
  }
}
