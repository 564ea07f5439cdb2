package io.balsa.kv.health;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.proto.admin.Observations;

/** A member, and what it has reported. If it hasn't answered, its details are empty. */
record View(MemberStatus status) {
  long id() {
    return status.getMember().getID();
  }

  /** Returns false for a member that was added, but has never started. */
  boolean hasName() {
    return !status.getMember().getName().isEmpty();
  }

  String name() {
    return MemberId.nameOf(status.getMember());
  }

  boolean answers() {
    return status.hasDetails();
  }

  boolean isVoter() {
    return !status.getMember().getIsLearner() && !status.getPendingVoter();
  }

  MemberDetails details() {
    return status.getDetails();
  }

  Observations observed() {
    return details().getObservations();
  }

  long uptimeMillis() {
    return details().getUptimeMs();
  }

  /**
   * Returns the member's election timeout, but at least the default of 1 s, so that a short timeout doesn't turn brief pauses
   * into findings.
   */
  long electionTimeoutMillis() {
    return Math.max(1_000, observed().getElectionTimeoutMs());
  }
}
