package io.balsa.training;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The calls with which an application, such as Kubernetes or Patroni, manages the keys below one prefix. */
final class ApplicationCalls {
  private static final int APPLICATIONS_PER_MEMBER = 3;
  private static final int[] VALUE_BYTES = {100, 800, 6000};
  private static final int PAGE_KEYS = 40;

  private final StoreClient client;
  private final RangeRequest all;

  private ApplicationCalls(StoreClient client, String name) {
    this.client = client;
    this.all = KeySpan.ofPrefix("/registry/" + name + "/").range().build();
  }

  /** @param args the number of keys of each application, and the client URLs of a cluster */
  public static void main(String[] args) throws Exception {
    MemberTraining.haltAfterFailure();
    int keys = Integer.parseInt(args[0]);
    List<StoreClient> clients = new ArrayList<>();
    List<Callable<Long>> applications = new ArrayList<>();
    for (String url : List.of(args).subList(1, args.length)) {
      StoreClient client = StoreClient.builder(List.of(url)).timeout(Duration.ofMinutes(1)).build();
      clients.add(client);
      for (int i = 0; i < APPLICATIONS_PER_MEMBER; i++) {
        var application = new ApplicationCalls(client, "kind" + applications.size());
        applications.add(() -> application.run(keys));
      }
    }
    long revision = 0;
    for (Future<Long> last : Executors.newCachedThreadPool().invokeAll(applications)) {
      revision = Math.max(revision, last.get());
    }
    var compaction = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true);
    clients.get(0).kv().compact(compaction.build());
    System.exit(0);
  }

  /** Returns the revision after the last call. */
  private long run(int keys) throws InterruptedException {
    var create =
        WatchCreateRequest.newBuilder().setKey(all.getKey()).setRangeEnd(all.getRangeEnd());
    long lease =
        client.leases().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    try (WatchQueue events = watch(create.setPrevKv(true).setProgressNotify(true).build())) {
      for (int i = 0; i < keys; i++) {
        changeKey(i, i % 2 == 0 ? lease : 0);
        if (i % 2 == 0) {
          list();
          client.renewLease(lease).join();
          events.requestProgress();
        }
        while (events.poll(Duration.ZERO) != null) {
          // Discard the events. The training only needs the member to send them.
        }
      }
    }
    var revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
    return client.leases().leaseRevoke(revoke).getHeader().getRevision();
  }

  /** Repeats the creation of a watch, which a member refuses during a leadership transfer. */
  private WatchQueue watch(WatchCreateRequest create) throws InterruptedException {
    while (true) {
      WatchQueue events = client.watchQueue(create);
      try {
        var _ = events.poll(Duration.ZERO);
        return events;
      } catch (StatusRuntimeException e) {
        if (!StoreErrors.isUnavailable(e)) {
          throw e;
        }
        client.kv().range(all); // Waits for the next leader.
      }
    }
  }

  private void changeKey(int number, long lease) {
    ByteString key = all.getKey().concat(ByteString.copyFromUtf8("default/name-" + number));
    ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES[number % VALUE_BYTES.length]]);
    PutRequest put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).build();
    long created = ifUnchanged(key, 0, RequestOp.newBuilder().setRequestPut(put));
    long updated = ifUnchanged(key, created, RequestOp.newBuilder().setRequestPut(put));
    client.kv().range(RangeRequest.newBuilder().setKey(key).build());
    var delete = DeleteRangeRequest.newBuilder().setKey(key);
    ifUnchanged(key, updated, RequestOp.newBuilder().setRequestDeleteRange(delete));
    client.kv().put(put);
  }

  private long ifUnchanged(ByteString key, long revision, RequestOp.Builder change) {
    TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(change);
    txn.addCompareBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setModRevision(revision);
    txn.addFailureBuilder().getRequestRangeBuilder().setKey(key);
    return client.kv().txn(txn.build()).getHeader().getRevision();
  }

  private void list() {
    client.scan(all.toBuilder().setLimit(PAGE_KEYS).build()).forEachRemaining(kv -> {});
    client.kv().range(all.toBuilder().setCountOnly(true).build());
    client.kv().rangeStream(all).forEachRemaining(part -> {});
  }
}
