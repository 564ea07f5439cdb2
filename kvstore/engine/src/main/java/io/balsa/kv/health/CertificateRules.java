package io.balsa.kv.health;

import io.balsa.kv.proto.admin.CertificateObservation;
import java.time.Duration;
import java.time.Instant;

/** Judges each member's certificates by its own clock. */
record CertificateRules(Views views, Findings findings) {
  private static final Duration NOTICE_MAX = Duration.ofDays(14);

  /**
   * The warning about an expiry starts no earlier than in the last fifth of a certificate's lifetime. Tools usually renew it when
   * a third is left, so by then they have failed.
   */
  private static final int NOTICES_PER_LIFETIME = 5;

  void check() {
    for (View member : views.answering()) {
      for (CertificateObservation certificate : member.observed().getCertificatesList()) {
        if (!certificate.getError().isEmpty()) {
          findings.add(
              Cause.CERTIFICATE_UNUSABLE,
              member,
              "it continues with the former content of %s: %s"
                  .formatted(certificate.getFlag(), certificate.getError()));
        }
        if (certificate.getNotAfterUnixMs() != 0) {
          checkDates(member, certificate);
        }
      }
    }
  }

  private void checkDates(View member, CertificateObservation certificate) {
    long now = member.observed().getUnixMs();
    long start = certificate.getNotBeforeUnixMs();
    long end = certificate.getNotAfterUnixMs();
    String name =
        certificate.getFlag()
            + (certificate.getSubject().isEmpty() ? "" : " (" + certificate.getSubject() + ")");
    if (now > end || now < start) {
      String date =
          now > end
              ? "expired at " + Instant.ofEpochMilli(end)
              : "is valid only from " + Instant.ofEpochMilli(start);
      findings
          .add(Cause.CERTIFICATE_EXPIRED, member, name + " " + date + ", so new connections fail")
          .critical();
    } else if (end - now < Math.min(NOTICE_MAX.toMillis(), (end - start) / NOTICES_PER_LIFETIME)) {
      findings.add(
          Cause.CERTIFICATE_EXPIRING, member, name + " expires at " + Instant.ofEpochMilli(end));
    }
  }
}
