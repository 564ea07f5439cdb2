package io.balsa.kv.simulator;

import io.balsa.kv.simulator.archive.ArchiveWorkload;
import io.balsa.kv.simulator.auth.AuthWorkload;
import io.balsa.kv.simulator.fault.AbsentMinority;
import io.balsa.kv.simulator.fault.Faults;
import io.balsa.kv.simulator.keys.CompactionOracle;
import io.balsa.kv.simulator.keys.KeysOracle;
import io.balsa.kv.simulator.keys.KeysWorkload;
import io.balsa.kv.simulator.lease.LeaseWorkload;
import io.balsa.kv.simulator.lease.LongStall;
import io.balsa.kv.simulator.lease.ShortTerms;
import io.balsa.kv.simulator.lock.LockWorkload;
import io.balsa.kv.simulator.maintenance.BackupWorkload;
import io.balsa.kv.simulator.maintenance.CorruptionWorkload;
import io.balsa.kv.simulator.maintenance.MaintenanceWorkload;
import io.balsa.kv.simulator.memory.GreedyWorkload;
import io.balsa.kv.simulator.memory.MemoryOracle;
import io.balsa.kv.simulator.operator.Caretaker;
import io.balsa.kv.simulator.operator.Operator;
import io.balsa.kv.simulator.oracle.CopiesOracle;
import io.balsa.kv.simulator.oracle.ExceptionOracle;
import io.balsa.kv.simulator.oracle.ExitOracle;
import io.balsa.kv.simulator.oracle.FitnessOracle;
import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.oracle.MemberListOracle;
import io.balsa.kv.simulator.oracle.RevisionOracle;
import io.balsa.kv.simulator.oracle.StateOracle;
import io.balsa.kv.simulator.progress.ProgressWorkload;
import io.balsa.kv.simulator.quota.PrefixWorkload;
import io.balsa.kv.simulator.quota.RateWorkload;
import io.balsa.kv.simulator.quota.SpaceWorkload;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.simulator.standby.StandbyWorkload;
import io.balsa.kv.simulator.upgrade.UpgradeWorkload;
import io.balsa.kv.simulator.watch.WatchOracle;
import io.balsa.kv.simulator.watch.WatchWorkload;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.Stream;

/** The list of all workloads. Each seed enables some of them (swarm testing), and {@code --without} takes their names. */
final class Workloads {
  private static final List<Choice> ALL =
      List.of(
          // Oracles for all runs.
          always("exits", ExitOracle::new),
          always("exceptions", ExceptionOracle::new),
          always("member-lists", MemberListOracle::new),
          always("copies", CopiesOracle::new),
          always("states", StateOracle::new),
          always("revisions", RevisionOracle::new),
          always("liveness", LivenessOracle::new),
          always("serializability", KeysOracle::new),
          always("compactions", CompactionOracle::new),
          always("watch-events", WatchOracle::new),
          always("memory", MemoryOracle::new),
          // Client workloads that turn other workloads off.
          sometimes("auth", 18, AuthWorkload::new).alone().excluding("space", "greedy", "rates"),
          sometimes("space", 10, SpaceWorkload::new).alone().excluding("greedy", "prefixes"),
          sometimes("greedy", 7, GreedyWorkload::new).alone().excluding("archive"),

          // Clients.
          sometimes("keys", 65, KeysWorkload::new),
          sometimes("watches", 60, WatchWorkload::new),
          sometimes("leases", 35, LeaseWorkload::new),
          sometimes("locks", 35, LockWorkload::new),
          sometimes("standby", 12, StandbyWorkload::new).excluding("prefixes", "fitness"),
          sometimes("prefixes", 20, PrefixWorkload::new),
          sometimes("rates", 8, RateWorkload::new)
              .excluding(
                  "slow-disks",
                  "late-followers",
                  "overload",
                  "long-stall",
                  "short-terms",
                  "fitness"),

          // The operator's tools.
          sometimes("maintenance", 30, MaintenanceWorkload::new),
          sometimes("backup", 30, BackupWorkload::new),
          sometimes("corruption", 6, CorruptionWorkload::new),

          // The environment.
          always("caretaker", Caretaker::new),
          sometimes("operator", 50, Operator::new),
          sometimes("slow-disks", 15, ProgressWorkload::withSlowDisks),
          sometimes("late-followers", 8, ProgressWorkload::withLateFollowers),
          sometimes("overload", 8, ProgressWorkload::withOverload),
          // These two precede "faults", because the lease oracle that they create can turn off
          // clock drift.
          sometimes("long-stall", 15, LongStall::new),
          sometimes("short-terms", 15, ShortTerms::new),
          sometimes("faults", 97, Faults::new),
          sometimes("minority", 70, AbsentMinority::new),
          sometimes("fitness", 25, FitnessOracle::new),
          sometimes("archive", 30, ArchiveWorkload::new));

  record Choice(
      String name,
      OptionalInt percent,
      Function<StoreRun, Workload> factory,
      List<String> excluded) {
    /** Turns off later workloads and faults in the runs that have this one. */
    Choice excluding(String... names) {
      return new Choice(
          name, percent, factory, Stream.concat(excluded.stream(), Stream.of(names)).toList());
    }

    /** Turns off the workloads that expect the store to accept their calls. */
    Choice alone() {
      return excluding(
          "keys",
          "watches",
          "leases",
          "slow-disks",
          "late-followers",
          "overload",
          "long-stall",
          "short-terms",
          "fitness",
          "locks",
          "standby",
          "maintenance",
          "backup",
          "corruption");
    }
  }

  private Workloads() {}

  /** Returns a workload that every run has. It can't be turned off, so the shrinker keeps it. */
  private static Choice always(String name, Function<StoreRun, Workload> factory) {
    return new Choice(name, OptionalInt.empty(), factory, List.of());
  }

  private static Choice sometimes(String name, int percent, Function<StoreRun, Workload> factory) {
    return new Choice(name, OptionalInt.of(percent), factory, List.of());
  }

  static void addTo(StoreRun run) {
    for (Choice choice : ALL) {
      if (choice.percent().isEmpty() || run.enables(choice.name(), choice.percent().getAsInt())) {
        run.exclude(choice.excluded());
        run.add(choice.factory().apply(run));
      }
    }
    if (UpgradeWorkload.isPossible()) {
      run.add(new UpgradeWorkload(run));
    }
  }
}
