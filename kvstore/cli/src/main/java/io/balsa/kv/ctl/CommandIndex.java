package io.balsa.kv.ctl;

import io.balsa.kv.ctl.access.AuthCommand;
import io.balsa.kv.ctl.access.RoleCommand;
import io.balsa.kv.ctl.access.UserCommand;
import io.balsa.kv.ctl.audit.AuditCommand;
import io.balsa.kv.ctl.backup.BackupCommand;
import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.cluster.AlarmCommand;
import io.balsa.kv.ctl.cluster.CheckCommand;
import io.balsa.kv.ctl.cluster.DefragCommand;
import io.balsa.kv.ctl.cluster.DowngradeCommand;
import io.balsa.kv.ctl.cluster.EndpointCommand;
import io.balsa.kv.ctl.cluster.MoveLeaderCommand;
import io.balsa.kv.ctl.cluster.TopCommand;
import io.balsa.kv.ctl.cluster.UpgradeCommand;
import io.balsa.kv.ctl.help.CompletionCommand;
import io.balsa.kv.ctl.help.OptionsCommand;
import io.balsa.kv.ctl.help.VersionCommand;
import io.balsa.kv.ctl.keys.CompactionCommand;
import io.balsa.kv.ctl.keys.DelCommand;
import io.balsa.kv.ctl.keys.GetCommand;
import io.balsa.kv.ctl.keys.MakeMirrorCommand;
import io.balsa.kv.ctl.keys.PutCommand;
import io.balsa.kv.ctl.keys.TxnCommand;
import io.balsa.kv.ctl.keys.WatchCommand;
import io.balsa.kv.ctl.lease.ElectCommand;
import io.balsa.kv.ctl.lease.LeaseCommand;
import io.balsa.kv.ctl.lease.LockCommand;
import io.balsa.kv.ctl.migrate.StandbyCommand;
import io.balsa.kv.ctl.snapshot.HashKvCommand;
import io.balsa.kv.ctl.snapshot.SnapshotCommand;
import io.balsa.kv.ctl.undo.UndoCommand;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.HelpCommand;

/**
 * The commands of {@code balsactl}. Each run loads only the command that it needs, because inspecting the annotations of all
 * commands would take longer than most requests. Stateless.
 */
final class CommandIndex {
  /** In the order in which the help lists them. */
  static final List<String> NAMES =
      List.of(
          "get",
          "put",
          "del",
          "txn",
          "watch",
          "compaction",
          "audit",
          "undo",
          "lease",
          "lock",
          "elect",
          "top",
          "endpoint",
          "member",
          "move-leader",
          "alarm",
          "defrag",
          "snapshot",
          "backup",
          "user",
          "role",
          "auth",
          "check",
          "make-mirror",
          "standby",
          "upgrade",
          "downgrade",
          "log",
          "completion",
          "options",
          "version",
          "help");

  private static final List<String> OF_ETCDUTL =
      List.of("snapshot", "hashkv", "defrag", "migrate", "completion", "version", "help");

  /** The commands that consist of further commands. */
  private static final Set<String> FAMILIES =
      Set.of(
          "lease",
          "endpoint",
          "member",
          "alarm",
          "snapshot",
          "backup",
          "user",
          "role",
          "auth",
          "check",
          "standby",
          "upgrade",
          "downgrade",
          "log");

  /** The commands that describe all others. */
  private static final Set<String> DESCRIPTIONS = Set.of("completion", "help");

  private CommandIndex() {}

  static boolean isFamily(String name) {
    return FAMILIES.contains(name);
  }

  /** Returns the names of the commands that a run needs to know. */
  static List<String> neededFor(Program program, String name) {
    List<String> names = program == Program.ETCDUTL ? OF_ETCDUTL : NAMES;
    return names.contains(name) && !DESCRIPTIONS.contains(name) ? List.of(name) : names;
  }

  static Class<?> type(String name) {
    return switch (name) {
      case "get" -> GetCommand.class;
      case "put" -> PutCommand.class;
      case "del" -> DelCommand.class;
      case "txn" -> TxnCommand.class;
      case "watch" -> WatchCommand.class;
      case "compaction" -> CompactionCommand.class;
      case "undo" -> UndoCommand.class;
      case "lease" -> LeaseCommand.class;
      case "lock" -> LockCommand.class;
      case "elect" -> ElectCommand.class;
      case "top" -> TopCommand.class;
      case "endpoint" -> EndpointCommand.class;
      case "member" -> MemberCommand.class;
      case "move-leader" -> MoveLeaderCommand.class;
      case "alarm" -> AlarmCommand.class;
      case "defrag" -> DefragCommand.class;
      case "snapshot" -> SnapshotCommand.class;
      case "backup" -> BackupCommand.class;
      case "user" -> UserCommand.class;
      case "role" -> RoleCommand.class;
      case "auth" -> AuthCommand.class;
      case "check" -> CheckCommand.class;
      case "audit" -> AuditCommand.class;
      case "make-mirror" -> MakeMirrorCommand.class;
      case "migrate" -> StorageFormatCommand.class;
      case "standby" -> StandbyCommand.class;
      case "hashkv" -> HashKvCommand.class;
      case "upgrade" -> UpgradeCommand.class;
      case "downgrade" -> DowngradeCommand.class;
      case "log" -> LogCommand.class;
      case "completion" -> CompletionCommand.class;
      case "options" -> OptionsCommand.class;
      case "version" -> VersionCommand.class;
      case "help" -> HelpCommand.class;
      default -> throw new IllegalArgumentException(name);
    };
  }
}
