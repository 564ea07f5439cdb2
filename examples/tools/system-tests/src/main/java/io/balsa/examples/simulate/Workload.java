package io.balsa.examples.simulate;

import io.balsa.examples.simulate.apps.ConfigWorkload;
import io.balsa.examples.simulate.apps.JobsWorkload;
import io.balsa.examples.simulate.apps.LedgerWorkload;
import io.balsa.kv.simulator.StoreSeeds;
import io.balsa.kv.simulator.careless.CarelessStoreSeeds;
import io.balsa.raft.testkit.fleet.CarelessSeeds;
import io.balsa.raft.testkit.fleet.ClusterSeeds;
import io.balsa.raft.testkit.simulator.RegisterMap;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SessionWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimulatorSeeds;
import io.balsa.raft.testkit.zoo.PlantedBug;
import io.balsa.raft.transport.netty.wire.SimulatedWire;
import java.util.Locale;
import java.util.function.Supplier;

/** The workloads of simulated clusters. */
enum Workload implements Supplier<SeedRunner> {
  /** Writes and reads of a few registers. */
  REGISTER,
  /** Registers with client sessions, which apply each command exactly once. */
  SESSION,
  /** Like {@link #REGISTER}, but every run has further groups on the same hosts. */
  GROUPS,
  /** Two clusters of servers, with clients, locks and a careless operator. */
  CLUSTER,
  /** One cluster of servers, any subset of which is emptied, damaged, rolled back, moved or copied. */
  CARELESS,
  /** The example of a configuration service, with subscribers and registrations. */
  CONFIG,
  /** The example of a job queue, with workers. */
  JOBS,
  /** The example of a ledger, on real RocksDB. */
  LEDGER,
  /** Whole members of the store. */
  STORE,
  /** Members of the store, any subset of which is emptied, damaged, rolled back, moved or copied. */
  STORE_CARELESS;

  static Workload of(PlantedBug bug) {
    return valueOf(bug.workload().toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  @Override
  public SeedRunner get() {
    return switch (this) {
      case REGISTER -> library(SimOptions.DEFAULT);
      case SESSION -> library(SimOptions.of(SessionWorkload.SUBJECT));
      case GROUPS -> library(SimOptions.of(RegisterMap.always(toString())));
      case CLUSTER -> new ClusterSeeds();
      case CARELESS -> new CarelessSeeds();
      case CONFIG -> ConfigWorkload.runner();
      case JOBS -> JobsWorkload.runner();
      case LEDGER -> LedgerWorkload.runner();
      case STORE -> new StoreSeeds();
      case STORE_CARELESS -> new CarelessStoreSeeds();
    };
  }

  static SeedRunner library(SimOptions<?> options) {
    return new SimulatorSeeds(options.withWire(SimulatedWire::new));
  }

  /** Returns the builder of command lines that repeat a run. */
  Replay replay() {
    return new Replay(
        switch (this) {
          case REGISTER -> "";
          case CLUSTER, STORE -> "--" + this + " ";
          default -> "--workload " + this + " ";
        });
  }

  /** Returns the name used on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
