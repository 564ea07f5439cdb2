package io.balsa.kv.simulator.run;

import static io.balsa.raft.testkit.world.World.MILLI;

import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/** Keeps a member running on one machine, as systemd does. */
public final class Supervisor {
  private final World world;
  private final SimMember member;
  private final SplittableRandom random;
  private final long electionNanos;
  private Supplier<List<String>> flags;
  private long downUntil;
  private String lastExit = "not started";

  Supervisor(World world, SimMember member, long electionNanos, Supplier<List<String>> flags) {
    this.world = world;
    this.member = member;
    this.random = world.random("supervisor");
    this.electionNanos = electionNanos;
    this.flags = flags;
  }

  /** Starts the member after this time and not before, unless it is running then. Replaces earlier calls. */
  public void startAfter(long nanos) {
    downUntil = world.now() + nanos;
    world.after(nanos, this::startIfDue);
  }

  void setFlags(Supplier<List<String>> newFlags) {
    flags = newFlags;
  }

  private void startIfDue() {
    if (world.now() >= downUntil && !member.isUp()) {
      member.start(flags.get());
    }
  }

  void onExited(Exit exit) {
    lastExit = exit.reason() + " " + exit.message();
    if (world.now() >= downUntil) {
      long pause = exit.reason() == Exit.Reason.REFUSED ? electionNanos : MILLI;
      startAfter(pause + random.nextLong(electionNanos));
    }
  }

  String lastExit() {
    return lastExit;
  }
}
