package io.balsa.kv.simulator.client;

import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** One direction of a call. Delivers in order and after a delay. All that is sent at the same instant arrives together. */
final class Pipe {

  private final World world;
  private final ConnectionFaults faults;
  private final Executor receiver;

  private List<Runnable> packet = List.of();
  private long sentNanos = -1;
  private long arrivalNanos;
  private boolean isCut;

  Pipe(World world, ConnectionFaults faults, Executor receiver) {
    this.world = world;
    this.faults = faults;
    this.receiver = receiver;
  }

  void send(Runnable delivery) {
    if (isCut) {
      return;
    }
    long now = world.now();
    if (now != sentNanos) {
      List<Runnable> next = new ArrayList<>(3);
      packet = next;
      sentNanos = now;
      arrivalNanos = Math.max(arrivalNanos + 1, now + faults.delayNanos());
      world.after(arrivalNanos - now, () -> receiver.execute(() -> next.forEach(Runnable::run)));
    }
    packet.add(delivery);
  }

  /** Loses all that is sent from now on. The receiver notices this after a while, and then runs the action. */
  void cut(Runnable onNoticed) {
    arrivalNanos = Math.max(arrivalNanos, world.now() + faults.detectionNanos());
    sentNanos = -1;
    send(onNoticed);
    isCut = true;
  }
}
