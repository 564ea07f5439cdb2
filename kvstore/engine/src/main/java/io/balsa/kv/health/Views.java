package io.balsa.kv.health;

import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The views of all members, ordered by name, and the links between them. */
record Views(ClusterStatusResponse status, List<View> members, List<PeerLink> links) {
  static Views of(ClusterStatusResponse status) {
    List<View> members =
        status.getMembersList().stream()
            .map(View::new)
            .sorted(Comparator.comparing(View::name))
            .toList();
    List<PeerLink> links = new ArrayList<>();
    for (View from : members) {
      members.stream()
          .filter(to -> to.id() != from.id())
          .forEach(to -> links.add(PeerLink.between(from, to)));
    }
    return new Views(status, members, links);
  }

  List<View> where(Predicate<View> condition) {
    return members.stream().filter(condition).toList();
  }

  List<PeerLink> linksWhere(Predicate<PeerLink> condition) {
    return links.stream().filter(condition).toList();
  }

  List<View> answering() {
    return where(View::answers);
  }

  Optional<View> leader() {
    return members.stream().filter(member -> member.id() == status.getLeader()).findFirst();
  }

  int voters(Predicate<View> condition) {
    return where(condition.and(View::isVoter)).size();
  }

  int majority() {
    return where(View::isVoter).size() / 2 + 1;
  }

  boolean hasAlarm(AlarmType type) {
    return status.getAlarmsList().stream().anyMatch(alarm -> alarm.getAlarm() == type);
  }

  /** Returns the members to blame for faulty links: the members that are an end of every such link or, if there are none, of any. */
  List<View> suspects(List<PeerLink> faulty) {
    List<View> ends = where(member -> faulty.stream().anyMatch(link -> link.touches(member)));
    List<View> common =
        ends.stream()
            .filter(member -> faulty.stream().allMatch(link -> link.touches(member)))
            .toList();
    return common.isEmpty() ? ends : common;
  }
}
