package io.balsa.raft.server;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import java.util.List;
import java.util.stream.Collectors;

/** The command line of {@link RaftAdmin}. */
final class AdminCommands {
  private static final String USAGE =
      """
      commands (separate the items of a list with commas):
        status | ready ENDPOINT | repair | rebalance ENDPOINTS | balance-leaders
        create GROUP ENDPOINTS | delete GROUP | recover GROUP LOST_IDS
        add GROUP ENDPOINT | remove GROUP ID | move GROUP ID ENDPOINT
        lead GROUP ID | priority GROUP ID NUMBER\
      """;

  private AdminCommands() {}

  static String execute(RaftAdmin admin, List<String> words) {
    switch (words.isEmpty() ? "" : words.get(0) + "/" + (words.size() - 1)) {
      case "status/0" -> {
        return admin.status().stream().map(HostStatus::toString).collect(Collectors.joining("\n"));
      }
      case "ready/1" -> admin.awaitReady(words.get(1));
      case "repair/0" -> admin.repair();
      case "rebalance/1" -> admin.rebalance(list(words.get(1)));
      case "balance-leaders/0" -> admin.balanceLeaders();
      case "create/2" -> admin.createGroup(group(words), list(words.get(2)));
      case "delete/1" -> admin.deleteGroup(group(words));
      case "recover/2" ->
          admin.recoverGroup(group(words), list(words.get(2)).stream().map(NodeId::of).toList());
      case "add/2" -> admin.addMember(group(words), words.get(2));
      case "remove/2" -> admin.removeMember(group(words), NodeId.of(words.get(2)));
      case "move/3" -> admin.moveReplica(group(words), NodeId.of(words.get(2)), words.get(3));
      case "lead/2" -> admin.transferLeadership(group(words), NodeId.of(words.get(2)));
      case "priority/3" ->
          admin.setPriority(group(words), NodeId.of(words.get(2)), Integer.parseInt(words.get(3)));
      default -> throw new IllegalArgumentException(USAGE);
    }
    return "done";
  }

  private static GroupId group(List<String> words) {
    return GroupId.of(Long.parseLong(words.get(1).replaceFirst("^g", "")));
  }

  private static List<String> list(String items) {
    return List.of(items.split(",", -1));
  }
}
