package io.balsa.raft.failpoint;

/** A code location at which tests can inject a crash, an exception or a delay. Declare failpoints in an enum. */
public interface Failpoint {

  String name();

  /** Returns a description of the location: which step has completed, and which step hasn't. */
  String meaning();
}
