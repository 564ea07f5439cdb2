package io.balsa.kv.etcd;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.balsa.kv.proto.Member;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The buckets and keys of etcd's database, versions 3.4 to 3.7. Stateless and thread-safe. */
public final class EtcdSchema {
  /*
   *   bucket            key                                    value
   *   key               revision (8) | '_' | sub (8) | 't'?    mvccpb.KeyValue; a deletion ends with 't' and has only a key
   *   lease             lease id (8)                           leasepb.Lease
   *   alarm             etcdserverpb.AlarmMember               empty
   *   authUsers         user name                              authpb.User
   *   authRoles         role name                              authpb.Role
   *   auth              authEnabled                            1 or 0 (1)
   *                     authRevision                           revision (8)
   *   meta              consistent_index, term                 log position of the last applied entry (8 each)
   *                     scheduledCompactRev                    like a key of the bucket "key"; its revision is compacted
   *                     finishedCompactRev                     the same; all history before it is removed
   *                     confState                              raftpb.ConfState as JSON, since 3.5
   *                     storageVersion                         "3.6.0", since 3.6
   *   cluster           clusterVersion                         "3.7.0"
   *                     downgrade                              JSON
   *   members           member id in hexadecimal               JSON
   *   members_removed   member id in hexadecimal               "removed"
   *
   * Numbers are big-endian.
   */
  public static final String KEY = "key";
  public static final String META = "meta";
  public static final String LEASE = "lease";
  public static final String ALARM = "alarm";
  public static final String CLUSTER = "cluster";
  public static final String MEMBERS = "members";
  public static final String MEMBERS_REMOVED = "members_removed";
  public static final String AUTH = "auth";
  public static final String AUTH_USERS = "authUsers";
  public static final String AUTH_ROLES = "authRoles";

  public static final String CONSISTENT_INDEX = "consistent_index";
  public static final String TERM = "term";
  public static final String SCHEDULED_COMPACTION = "scheduledCompactRev";
  public static final String FINISHED_COMPACTION = "finishedCompactRev";

  /**
   * The key of the row that names the cluster's log in its backup archive, so that a restored cluster can continue that archive.
   * etcd ignores this key.
   */
  static final String TIMELINE = "balsaTimeline";

  /** Balsa's own key for the rate limits and quotas, which etcd ignores. */
  static final String LIMITS = "balsaLimits";

  /** Balsa's own key for the store version, which etcd ignores. A state of the first version has no such key. */
  static final String STORE_VERSION = "balsaStoreVersion";

  /** Balsa's own key for the Raft cluster in which the data began, which etcd ignores. */
  static final String DATA_ORIGIN = "balsaDataOrigin";

  public static final String STORAGE_VERSION = "storageVersion";
  public static final String CLUSTER_VERSION = "clusterVersion";
  public static final String AUTH_ENABLED = "authEnabled";
  public static final String AUTH_REVISION = "authRevision";

  private static final int REVISION_KEY_BYTES = 17;
  private static final byte SEPARATOR = '_';
  private static final byte TOMBSTONE = 't';

  private EtcdSchema() {}

  /** The key of an event in the bucket {@link #KEY}: the {@code sub}-th change of a revision, counted from 0. */
  public record RevisionKey(long revision, long sub, boolean isDelete) {

    public byte[] encode() {
      ByteBuffer out = ByteBuffer.allocate(REVISION_KEY_BYTES + (isDelete ? 1 : 0));
      out.putLong(revision).put(SEPARATOR).putLong(sub);
      if (isDelete) {
        out.put(TOMBSTONE);
      }
      return out.array();
    }

    /** @throws IllegalArgumentException if the bytes aren't a valid key; the message describes the problem */
    public static RevisionKey decode(byte[] key) {
      boolean isDelete = key.length == REVISION_KEY_BYTES + 1;
      if ((!isDelete && key.length != REVISION_KEY_BYTES)
          || key[Long.BYTES] != SEPARATOR
          || (isDelete && key[REVISION_KEY_BYTES] != TOMBSTONE)) {
        throw new IllegalArgumentException("not a revision");
      }
      ByteBuffer in = ByteBuffer.wrap(key);
      RevisionKey decoded = new RevisionKey(in.getLong(), in.getLong(Long.BYTES + 1), isDelete);
      if (decoded.revision < 0 || decoded.sub < 0) {
        throw new IllegalArgumentException("a negative revision");
      }
      return decoded;
    }
  }

  /** Returns the bytes of a bucket's name or of a textual key. */
  public static byte[] bytes(String name) {
    return name.getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns a member as etcd stores it and serves it on the peer port. */
  public static JsonObject json(Member member) {
    JsonObject json = new JsonObject();
    json.addProperty("id", new BigInteger(Long.toUnsignedString(member.getID())));
    json.add("peerURLs", array(member.getPeerURLsList()));
    if (member.getIsLearner()) {
      json.addProperty("isLearner", true);
    }
    if (!member.getName().isEmpty()) {
      json.addProperty("name", member.getName());
    }
    if (member.getClientURLsCount() > 0) {
      json.add("clientURLs", array(member.getClientURLsList()));
    }
    return json;
  }

  private static JsonArray array(List<String> urls) {
    JsonArray array = new JsonArray();
    urls.forEach(array::add);
    return array;
  }
}
