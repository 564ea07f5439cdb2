package io.balsa.kv.kept;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleListRequest;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthStatusResponse;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.KeyChange;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.MemberStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes all that root can read from a store, in lines for {@link Kept#assertObserved}. Their form must not change. */
final class StoreContent {
  private static final int SHOWN_BYTES_MAX = 32;

  /** The precision of a lease's remaining time, which decreases during a test. */
  private static final double TTL_UNIT_SECONDS = 10_000;

  private final StoreClient client;
  private final List<String> lines = new ArrayList<>();

  private StoreContent(StoreClient client) {
    this.client = client;
  }

  static List<String> of(StoreMember member) throws InterruptedException {
    StoreContent content = new StoreContent(member.client);
    content.addKeys();
    content.addLeases();
    content.addAuth();
    content.addCluster();
    return content.lines;
  }

  private void add(Object... words) {
    lines.add(Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
  }

  private void addKeys() throws InterruptedException {
    HashKVResponse hash = client.maintenance().hashKV(HashKVRequest.getDefaultInstance());
    long compacted = hash.getCompactRevision();
    long revision = hash.getHeader().getRevision();
    add("revisions", compacted, "to", revision);
    add("hashkv", Integer.toUnsignedString(hash.getHash()));
    for (KeyValue key : range(compacted)) {
      add("oldest", describe(key));
    }
    for (KeyValue key : range(revision)) {
      add("key", describe(key));
      var request = KeyHistoryRequest.newBuilder().setKey(key.getKey()).build();
      KeyChange last = client.admin().keyHistory(request).getChanges(0);
      add("stamp", text(key.getKey()), last.getUnixMs(), "by=" + last.getUser());
    }
    addEvents(compacted + 1, revision);
  }

  private List<KeyValue> range(long revision) {
    return client.kv().range(KeySpan.ALL.range().setRevision(revision).build()).getKvsList();
  }

  private void addEvents(long first, long last) throws InterruptedException {
    try (WatchQueue watch =
        client.watchQueue(KeySpan.ALL.watch().setStartRevision(first).setPrevKv(true).build())) {
      for (long seen = 0; seen < last; ) {
        for (Event event : watch.take().getEventsList()) {
          seen = event.getKv().getModRevision();
          String previous = text(event.getPrevKv().getValue());
          add("event", event.getType(), describe(event.getKv()), "was=" + previous);
        }
      }
    }
  }

  private static String describe(KeyValue key) {
    return text(key.getKey())
        + ("=" + text(key.getValue()))
        + (" create=" + key.getCreateRevision())
        + (" mod=" + key.getModRevision())
        + (" version=" + key.getVersion())
        + (" lease=" + key.getLease());
  }

  private static String text(ByteString bytes) {
    return bytes.size() <= SHOWN_BYTES_MAX
        ? TextFormat.escapeBytes(bytes)
        : bytes.size() + "-bytes-" + Hashing.crc32c().hashBytes(bytes.toByteArray());
  }

  private void addLeases() {
    var leases = client.leases().leaseLeases(LeaseLeasesRequest.getDefaultInstance());
    for (long id : leases.getLeasesList().stream().map(LeaseStatus::getID).sorted().toList()) {
      var request = LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build();
      LeaseTimeToLiveResponse lease = client.leases().leaseTimeToLive(request);
      List<String> keys = lease.getKeysList().stream().map(StoreContent::text).sorted().toList();
      add("lease", id, "ttl=" + lease.getGrantedTTL(), keys);
      add("deadline", id, Math.round(lease.getTTL() / TTL_UNIT_SECONDS));
    }
  }

  private void addAuth() {
    AuthGrpc.AuthBlockingStub auth = client.auth();
    AuthStatusResponse status = auth.authStatus(AuthStatusRequest.getDefaultInstance());
    add("auth", status.getEnabled(), status.getAuthRevision());
    for (String user : auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()) {
      var request = AuthUserGetRequest.newBuilder().setName(user).build();
      add("user", user, auth.userGet(request).getRolesList());
    }
    for (String role : auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
      add("role", role);
      var request = AuthRoleGetRequest.newBuilder().setRole(role).build();
      for (Permission each : auth.roleGet(request).getPermList()) {
        add("role", role, each.getPermType(), text(each.getKey()), text(each.getRangeEnd()));
      }
    }
  }

  private void addCluster() {
    var status = client.admin().clusterStatus(ClusterStatusRequest.getDefaultInstance());
    add("store-version", status.getStoreVersion());
    add("cluster", Long.toHexString(status.getHeader().getClusterId()));
    for (MemberStatus each : status.getMembersList()) {
      Member member = each.getMember();
      add(
          "member",
          Long.toHexString(member.getID()),
          member.getPeerURLsList(),
          "name=" + member.getName(),
          "learner=" + member.getIsLearner());
      if (each.hasDetails()) {
        add("timeline", "id=" + each.getDetails().getBackup().getTimeline());
      }
    }
    // Request the alarms directly, because those in the status can be half a second old.
    client
        .maintenance()
        .alarm(AlarmRequest.getDefaultInstance())
        .getAlarmsList()
        .forEach(alarm -> add("alarm", alarm.getMemberID(), alarm.getAlarm()));
  }
}
