package io.balsa.kv.server.config;

import io.balsa.kv.maintenance.AutoCompactionConfig;
import java.util.Map;
import java.util.TreeMap;

/** The effective values of the flags that the {@link FlagTable} marks as shared. Different spellings give the same text. Stateless. */
public final class SharedSettings {
  private SharedSettings() {}

  /** Returns the values by flag, as in {@code --max-txn-ops}. */
  public static Map<String, String> of(ServerConfig config) {
    Map<String, String> values = new TreeMap<>();
    for (Flag flag : FlagTable.all()) {
      if (flag.isShared()) {
        values.put(flag.spelling(), valueOf(flag.name(), config).toString());
      }
    }
    return values;
  }

  private static Object valueOf(String flag, ServerConfig config) {
    return switch (flag) {
      case "heartbeat-interval" -> config.raft().heartbeatIntervalNanos() / 1_000_000;
      case "election-timeout" -> config.raft().electionTimeout().toMillis();
      case "max-txn-ops" -> config.txnOpsMax();
      case "max-request-bytes" -> config.clientPort().requestBytesMax();
      case "quota-backend-bytes" -> Math.max(-1, config.quota().quotaBytes());
      case "balsa-manual-nospace-disarm" -> config.quota().manualDisarm();
      case "balsa-backup-retention" -> GoDuration.format(config.backup().archiver().retention());
      case "strict-reconfig-check" -> config.memberRules().strict();
      case "max-learners" -> config.memberRules().learnersMax();
      case "auto-compaction-retention" -> retention(config.autoCompaction());
      case "client-cert-auth" -> config.auth().certificateUsers();
      case "auth-token" ->
          config.auth().jwt().map(jwt -> "jwt,sign-method=" + jwt.algorithm()).orElse("simple");
      case "auth-token-ttl" -> config.auth().tokenTtl().toSeconds();
      default -> throw new IllegalArgumentException("no effective value for --" + flag);
    };
  }

  /** Formats the retention. The text also reveals {@code --auto-compaction-mode}, which has no effect without a retention. */
  private static String retention(AutoCompactionConfig kept) {
    return kept.revisions() > 0
        ? kept.revisions() + " revisions"
        : GoDuration.format(kept.period());
  }
}
