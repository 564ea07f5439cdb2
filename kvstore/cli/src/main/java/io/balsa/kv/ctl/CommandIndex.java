package io.balsa.kv.ctl;

import com.google.common.collect.ImmutableMap;
import io.balsa.kv.ctl.access.AuthCommand;
import io.balsa.kv.ctl.access.RoleCommand;
import io.balsa.kv.ctl.access.UserCommand;
import io.balsa.kv.ctl.audit.AuditCommand;
import io.balsa.kv.ctl.backup.BackupCommand;
import io.balsa.kv.ctl.backup.RestoreCommand;
import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.cluster.AlarmCommand;
import io.balsa.kv.ctl.cluster.CheckCommand;
import io.balsa.kv.ctl.cluster.DefragCommand;
import io.balsa.kv.ctl.cluster.DowngradeCommand;
import io.balsa.kv.ctl.cluster.EndpointCommand;
import io.balsa.kv.ctl.cluster.MoveLeaderCommand;
import io.balsa.kv.ctl.cluster.UpgradeCommand;
import io.balsa.kv.ctl.doctor.DoctorCommand;
import io.balsa.kv.ctl.doctor.TopCommand;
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
import io.balsa.kv.ctl.settings.LimitCommand;
import io.balsa.kv.ctl.settings.LogLevelCommand;
import io.balsa.kv.ctl.settings.QuotaCommand;
import io.balsa.kv.ctl.snapshot.HashKvCommand;
import io.balsa.kv.ctl.snapshot.SnapshotCommand;
import io.balsa.kv.ctl.undo.UndoCommand;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;

/**
 * The commands of {@code balsactl}. Each run registers only the command that it needs, because inspecting the annotations of all
 * commands would take longer than most requests. Stateless.
 */
final class CommandIndex {
  /** The commands of {@code balsactl} by name, in the order in which the help lists them. */
  private static final Map<String, Class<?>> OF_BALSACTL =
      ImmutableMap.<String, Class<?>>builder()
          .put("get", GetCommand.class)
          .put("put", PutCommand.class)
          .put("del", DelCommand.class)
          .put("txn", TxnCommand.class)
          .put("watch", WatchCommand.class)
          .put("compaction", CompactionCommand.class)
          .put("audit", AuditCommand.class)
          .put("undo", UndoCommand.class)
          .put("lease", LeaseCommand.class)
          .put("lock", LockCommand.class)
          .put("elect", ElectCommand.class)
          .put("doctor", DoctorCommand.class)
          .put("top", TopCommand.class)
          .put("endpoint", EndpointCommand.class)
          .put("member", MemberCommand.class)
          .put("move-leader", MoveLeaderCommand.class)
          .put("alarm", AlarmCommand.class)
          .put("limit", LimitCommand.class)
          .put("quota", QuotaCommand.class)
          .put("log-level", LogLevelCommand.class)
          .put("defrag", DefragCommand.class)
          .put("restore", RestoreCommand.class)
          .put("snapshot", SnapshotCommand.class)
          .put("backup", BackupCommand.class)
          .put("user", UserCommand.class)
          .put("role", RoleCommand.class)
          .put("auth", AuthCommand.class)
          .put("check", CheckCommand.class)
          .put("make-mirror", MakeMirrorCommand.class)
          .put("standby", StandbyCommand.class)
          .put("upgrade", UpgradeCommand.class)
          .put("downgrade", DowngradeCommand.class)
          .put("log", LogCommand.class)
          .put("completion", CompletionCommand.class)
          .put("options", OptionsCommand.class)
          .put("version", VersionCommand.class)
          .put("help", HelpCommand.class)
          .buildOrThrow();

  private static final Map<String, Class<?>> ONLY_IN_ETCDUTL =
      Map.of("hashkv", HashKvCommand.class, "migrate", StorageFormatCommand.class);

  static final List<String> NAMES = List.copyOf(OF_BALSACTL.keySet());

  private static final List<String> OF_ETCDUTL =
      List.of("snapshot", "hashkv", "defrag", "migrate", "completion", "version", "help");

  /** The commands that need all other commands to be registered, because they describe them. */
  private static final Set<String> DESCRIPTIONS = Set.of("completion", "help");

  private CommandIndex() {}

  /** Returns whether a word names a command that consists of further commands. */
  static boolean isFamily(String word) {
    return NAMES.contains(word) && type(word).getAnnotation(Command.class).subcommands().length > 0;
  }

  /** Returns the names of the commands that a run needs to know. */
  static List<String> neededFor(Program program, String name) {
    List<String> names = program == Program.ETCDUTL ? OF_ETCDUTL : NAMES;
    return names.contains(name) && !DESCRIPTIONS.contains(name) ? List.of(name) : names;
  }

  static Class<?> type(String name) {
    return Objects.requireNonNull(OF_BALSACTL.getOrDefault(name, ONLY_IN_ETCDUTL.get(name)), name);
  }
}
