package io.balsa.kv.simulator.fault;

import io.balsa.kv.simulator.member.SimMember;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Makes disks slow, full or briefly unusable. They lose nothing that was flushed. */
final class DiskFaults {
  private final Dice dice;
  private final Map<SimMember, Long> normalFlushNanos = new HashMap<>();

  DiskFaults(Dice dice) {
    this.dice = dice;
  }

  List<Fault> kinds() {
    return List.of(
        new Fault("slow-disk", 20, this::slowDown),
        new Fault("throttled-disks", 10, victim -> throttleAll()),
        new Fault("stalled-disk", 25, victim -> victim.disk().stall(dice.nanos())),
        new Fault("full-disk", 25, victim -> victim.disk().fill(dice.nanos())),
        new Fault(
            "disk-error", 20, victim -> victim.disk().failCall(dice.random().nextInt(1, 60))));
  }

  private void slowDown(SimMember victim) {
    normalFlushNanos.putIfAbsent(victim, victim.disk().flushNanos());
    victim.disk().setFlushNanos(dice.nanos() / 16);
    dice.after(dice.nanos(), () -> heal(victim));
  }

  private void throttleAll() {
    long election = dice.run().electionNanos();
    long nanos = 4 * dice.nanos();
    for (SimMember member : dice.run().cluster().members()) {
      member.disk().slowDown(election / 2, 3 * election / 2);
      dice.after(nanos, () -> heal(member));
    }
  }

  void heal(SimMember member) {
    member.disk().heal();
    member.disk().setFlushNanos(normalFlushNanos.getOrDefault(member, member.disk().flushNanos()));
  }
}
