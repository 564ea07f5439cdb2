package io.balsa.examples.bench.publish;

import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A benchmark whose results are published. Each has its own file, so it can be repeated without the others. */
enum Part {
  SERVICE("fresh --only service,paced", 3),
  LIFECYCLE("fresh --only lifecycle", 3),
  READS("fresh --only reads --through single,all --lists 100", 3),
  KV("kv --only put,range,watch --clients 1,100 --warm-up 4 --seconds 1.5", 3),
  WARM("fresh --only warm", 3),
  FAILOVER("failover --faults kill,pause,stop --warm-up 10", 7),
  SITES("sites --warm-up 30 --seconds 3", 3),
  SIZE("size", 3),
  GROWTH("size --bytes 4000 --keys 250000,1250000,4500000 --only memory,put,restart", 3),
  LIBRARY("raft --warm-up 40 --seconds 1", 9);

  /** The minimum number of rounds for published results. With fewer, one outlier could decide the median. */
  static final int ROUNDS_MIN = 3;

  private final String command;
  private final int defaultRounds;

  Part(String command, int defaultRounds) {
    this.command = command;
    this.defaultRounds = defaultRounds;
  }

  /** Returns whether the part needs the store's package and etcd. */
  boolean measuresStore() {
    return this != LIBRARY;
  }

  /** Returns the arguments of {@code bench}. */
  String arguments(@Nullable Integer rounds) {
    return command
        + (this == FAILOVER ? " --tries " : " --rounds ")
        + (rounds != null ? rounds : defaultRounds);
  }

  /** Returns the file with JSON lines: a description of the run, then Balsa's and etcd's row for each case, or those of the libraries. */
  Path results(Path root) {
    return root.resolve("docs/reference/benchmarks/" + this + ".jsonl");
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
