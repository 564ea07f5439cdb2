package io.balsa.raft.session;

import java.util.ArrayList;
import java.util.List;

/** Actions that can call user code, and must therefore run after a lock is released. */
final class DeferredActions {
  private final List<Runnable> actions = new ArrayList<>();

  void add(Runnable action) {
    actions.add(action);
  }

  void run() {
    actions.forEach(Runnable::run);
  }
}
