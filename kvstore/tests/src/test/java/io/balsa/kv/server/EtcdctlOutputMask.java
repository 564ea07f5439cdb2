package io.balsa.kv.server;

import java.util.regex.Pattern;

/** Replaces output that differs between all runs. Each pattern is as narrow as possible. */
enum EtcdctlOutputMask {
  /** The term depends on the number of elections. */
  TERM_JSON("\"raft_?[tT]erm\":\\d+", "\"raft_term\":T"),
  TERM_FIELDS("\"RaftTerm\" : \\d+", "\"RaftTerm\" : T"),
  /** Members publish their attributes in any order and may retry, which changes the number of log entries. */
  INDEX_JSON("\"(raftIndex|raftAppliedIndex)\":\\d+", "\"$1\":I"),
  INDEX_FIELDS("\"(RaftIndex|RaftAppliedIndex)\" : \\d+", "\"$1\" : I"),
  TERM_AND_INDEX_LINE("(true|false), (true|false), \\d+, \\d+, \\d+, ", "$1, $2, T, I, I, "),
  TERM_AND_INDEX_TABLE(
      "(true|false) \\| +(true|false) \\| +\\d+ \\| +\\d+ \\| +\\d+ \\|", "$1 | $2 | T | I | I |"),
  /** The size on disk depends on the storage engine and its background work. */
  SIZE_JSON("\"(dbSize|dbSizeInUse)\":\\d+", "\"$1\":S"),
  SIZE_FIELDS("\"DBSize\" : \\d+", "\"DBSize\" : S"),
  SIZE_TEXT("\\b\\d+(\\.\\d+)? [kM]?B\\b", "S"),
  VERSION("(\"version\":\"|\"Version\" : \"|, |\\| +)3\\.\\d+\\.\\d+(?=[\",]| \\|)", "$1V"),
  /** Hashes cover the storage format, which differs. */
  HASH_JSON("\"hash\":\\d+", "\"hash\":H"),
  HASH_FIELDS("\"Hash\" : \\d+", "\"Hash\" : H"),
  HASH_LINE("(?m)^((?:http://)?\\{client\\d}), \\d+$", "$1, H"),
  HASH_TABLE("(?m)^\\| (\\{client\\d}) \\| +\\d+ \\|$", "| $1 | H |"),
  DURATION("\\b\\d+(\\.\\d+)?(ns|µs|ms|s)(?![\\w)])", "D"),
  TOOK("\"took\":[\\d.e-]+", "\"took\":D"),
  /** The remaining TTL of a lease depends on the speed of the machine. */
  REMAINING("remaining\\(\\d+s\\)", "remaining(R)"),
  REMAINING_JSON("\"ttl\":\\d+", "\"ttl\":R"),
  REMAINING_FIELDS("\"TTL\" : \\d+(?=\n\"GrantedTTL\")", "\"TTL\" : R"),
  /** The number of renewals before the lease ended. */
  RENEWALS("(?m)^(lease \\{lease\\d} keepalived with TTL\\(\\d+\\)\\n)\\1+", "$1"),
  /** An interrupted client only sometimes logs the call that it canceled. */
  CANCELED_CALL("(?m)^\\{\"level\":\"warn\".*context canceled\"}\\n", ""),
  CLOCK("\"ts\":(\"[^\"]+\"|[\\d.]+)", "\"ts\":0"),
  /** The hash of a snapshot file covers generated ids. */
  FILE_HASH("(?m)^[0-9a-f]{1,8}, (\\d+), (\\d+), S$", "H, $1, $2, S"),
  GRPC_TARGET("endpoint://client-[0-9a-f-]{36}/", "endpoint://client/"),
  /** The width of a column depends on its masked values. */
  TABLE_PADDING("(?m)(?<=^\\|.{0,400}) {2,}", " "),
  TABLE_BORDERS("-{2,}(?=[-+]*$)|(?<=\\+)-{2,}", "-");

  private final Pattern pattern;
  private final String replacement;

  EtcdctlOutputMask(String pattern, String replacement) {
    this.pattern = Pattern.compile(pattern);
    this.replacement = replacement;
  }

  static String all(String text) {
    String masked = text;
    for (EtcdctlOutputMask mask : values()) {
      masked = mask.pattern.matcher(masked).replaceAll(mask.replacement);
    }
    return masked;
  }
}
