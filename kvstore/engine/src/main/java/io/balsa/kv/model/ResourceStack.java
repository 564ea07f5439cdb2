package io.balsa.kv.model;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes resources in reverse order, and continues if closing one of them fails. Used by one thread at a time. */
public final class ResourceStack implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ResourceStack.class);

  private final Deque<Step> steps = new ArrayDeque<>();

  private record Step(String name, Runnable close) {}

  public void add(String name, Runnable close) {
    steps.push(new Step(name, close));
  }

  @Override
  public void close() {
    while (!steps.isEmpty()) {
      Step step = steps.pop();
      try {
        step.close().run();
      } catch (RuntimeException e) {
        log.warn("can't close {}", step.name(), e);
      }
    }
  }
}
