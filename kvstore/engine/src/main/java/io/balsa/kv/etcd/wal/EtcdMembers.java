package io.balsa.kv.etcd.wal;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.etcd.EtcdSchema;
import io.balsa.kv.etcd.wal.MemberChange.Kind;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.raft.model.Membership;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** etcd's member list at one entry, and the rules by which etcd applies or ignores a change. Not thread-safe. */
final class EtcdMembers {
  /*
   * The list has no client URLs. Each member therefore publishes its own at its start, and the first of these entries
   * replaces the converted memberships, whose names and entry ids depend on where a member's database ended.
   */
  private final Map<Long, Member> members = new TreeMap<>();
  private final Set<Long> removed = new TreeSet<>();

  /** Reads the database's list. Before 3.6, it can be ahead of the keys, and can contain former members. */
  static EtcdMembers of(EtcdDatabase database) throws IOException {
    EtcdMembers list = new EtcdMembers();
    database
        .readTexts(EtcdSchema.MEMBERS)
        .forEach((id, json) -> list.addStored(id, JsonParser.parseString(json).getAsJsonObject()));
    database.readTexts(EtcdSchema.MEMBERS_REMOVED).keySet().forEach(list::addRemoved);
    return list;
  }

  void addStored(String hexId, JsonObject json) {
    boolean isLearner =
        MemberChange.field(json, "isLearner").map(JsonElement::getAsBoolean).orElse(false);
    add(
        MemberChange.ofJson(
            isLearner ? Kind.ADD_LEARNER : Kind.ADD, Long.parseUnsignedLong(hexId, 16), json));
  }

  void addRemoved(String hexId) {
    long id = Long.parseUnsignedLong(hexId, 16);
    members.remove(id);
    removed.add(id);
  }

  /**
   * Adds a member, without its name if it has never started. In etcd, the client URLs show that a member has started; in Balsa,
   * the name does.
   */
  private void add(MemberChange member) {
    members.put(
        member.id(),
        Member.newBuilder()
            .setID(member.id())
            .setName(member.clientUrls().isEmpty() ? "" : member.name())
            .addAllPeerURLs(member.peerUrls())
            .setIsLearner(member.kind() == Kind.ADD_LEARNER)
            .build());
  }

  /** Returns whether the id is that of a current or a removed member. */
  boolean knows(long id) {
    return members.containsKey(id) || removed.contains(id);
  }

  /** Applies a change, and returns false if etcd ignores it. */
  @CanIgnoreReturnValue
  boolean apply(MemberChange change, int learnersMax) {
    if (!isValid(change, learnersMax)) {
      return false;
    }
    long id = change.id();
    Member.Builder member = members.getOrDefault(id, Member.getDefaultInstance()).toBuilder();
    switch (change.kind()) {
      case ADD, ADD_LEARNER -> add(change);
      case PROMOTE -> members.put(id, member.setIsLearner(false).build());
      case UPDATE ->
          members.put(id, member.clearPeerURLs().addAllPeerURLs(change.peerUrls()).build());
      case PUBLISH -> members.put(id, member.setName(change.name()).build());
      case REMOVE -> addRemoved(Long.toHexString(id));
    }
    return true;
  }

  private boolean isValid(MemberChange change, int learnersMax) {
    Member member = members.get(change.id());
    long learners = members.values().stream().filter(Member::getIsLearner).count();
    boolean areUrlsFree =
        members.values().stream()
            .filter(other -> other.getID() != change.id())
            .flatMap(other -> other.getPeerURLsList().stream())
            .noneMatch(change.peerUrls()::contains);
    return switch (change.kind()) {
      case ADD -> !knows(change.id()) && areUrlsFree;
      case ADD_LEARNER -> !knows(change.id()) && areUrlsFree && learners < learnersMax;
      case PROMOTE -> member != null && member.getIsLearner();
      case UPDATE -> member != null && areUrlsFree;
      case PUBLISH, REMOVE -> member != null;
    };
  }

  Membership membership() {
    return MemberList.membershipOf(members.values(), removed.stream().map(MemberId::new).toList());
  }
}
