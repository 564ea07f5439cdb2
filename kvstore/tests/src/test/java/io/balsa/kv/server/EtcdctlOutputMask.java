package io.balsa.kv.server;

import java.util.regex.Pattern;

/** Replaces output that differs between all runs. Each pattern is as narrow as possible. */
enum EtcdctlOutputMask {
  /** The width of a column depends on its masked values. */
  TABLE_PADDING(" {2,}(?=.*│)", " "),
  TABLE_BORDERS("─+", "─"),
  /** The term depends on the number of elections. */
  TERM_JSON("\"raft_?[tT]erm\":\\d+", "\"raft_term\":T"),
  TERM_FIELDS("\"RaftTerm\" : \\d+", "\"RaftTerm\" : T"),
  /** Members publish their attributes in any order and may retry, which changes the number of log entries. */
  INDEX_JSON("\"(raftIndex|raftAppliedIndex)\":\\d+", "\"$1\":I"),
  INDEX_FIELDS("\"(RaftIndex|RaftAppliedIndex)\" : \\d+", "\"$1\" : I"),
  TERM_AND_INDEX_LINE("(true|false), (true|false), \\d+, \\d+, \\d+, ", "$1, $2, T, I, I, "),
  TERM_AND_INDEX_TABLE("(true|false) │ \\d+ │ \\d+ │ \\d+ │", "$1 │ T │ I │ I │"),
  /** The size on disk depends on the storage engine and its background work. */
  SIZE_JSON("\"(dbSize|dbSizeInUse)\":\\d+", "\"$1\":S"),
  SIZE_FIELDS("\"(DBSize|DBSizeInUse)\" : \\d+", "\"$1\" : S"),
  UNUSED_SHARE("\\b\\d+%", "P"),
  SIZE_TEXT("\\b\\d+(\\.\\d+)? [kM]?B\\b", "S"),
  VERSION("(\"version\":\"|\"Version\" : \"|, |│ )3\\.\\d+\\.\\d+(?=[\",]| │)", "$1V"),
  /** Hashes cover the generated ids of leases. */
  HASH_JSON("\"hash\":\\d+", "\"hash\":H"),
  HASH_FIELDS("\"Hash\" : \\d+", "\"Hash\" : H"),
  HASH_LINE("(?m)^((?:http://)?\\{client\\d}), \\d+, ", "$1, H, "),
  HASH_TABLE("(?m)^│ (\\{client\\d}) │ \\d+ │", "│ $1 │ H │"),
  DURATION("\\b\\d+(\\.\\d+)?(ns|µs|ms|s)(?![\\w)])", "D"),
  TOOK("\"took\":[\\d.e-]+", "\"took\":D"),
  /** The remaining TTL of a lease depends on the speed of the machine. */
  REMAINING("remaining\\(\\d+s\\)", "remaining(R)"),
  REMAINING_JSON("\"ttl\":\\d+", "\"ttl\":R"),
  REMAINING_FIELDS("\"TTL\" : \\d+(?=\n\"GrantedTTL\")", "\"TTL\" : R"),
  /** Collapses repeated renewal lines, because the number of renewals before a lease ends varies. */
  RENEWALS("(?m)^(lease \\{lease\\d} keepalived with TTL\\(\\d+\\)\\n)\\1+", "$1"),
  /** An interrupted client only sometimes logs the call that it canceled. */
  CANCELED_CALL("(?m)^\\{\"level\":\"warn\".*context canceled\"}\\n", ""),
  /** Several threads of the client log the progress of a download, in any order. */
  PROGRESS("(?m)^\\{\"level\":\"info\".*\\n", ""),
  /** The time of a log line, and its place in the source of one release. */
  LOG_ORIGIN("\"ts\":\"[^\"]+\",(\"logger\":\"[^\"]+\",)?\"caller\":\"[^\"]+\",", ""),
  CLIENT_POINTER("(?<=etcd-endpoints://)0x[0-9a-f]+", "client"),
  CLIENT_PORT("(LocalAddr: '127\\.0\\.0\\.1):\\d+", "$1"),
  /** Go's protobuf library separates fields by one or two spaces, depending on the build of the program. */
  ALARM_SPACES(" {2}(?=alarm:)", " ");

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
