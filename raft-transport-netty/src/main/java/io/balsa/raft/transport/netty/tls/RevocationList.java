package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.InvalidConfigException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;

/**
 * The serial numbers in a file with revocation lists, which is reloaded independently of the other TLS files. As in etcd,
 * issuers aren't compared, and all certificates are refused while the file is unusable. Thread-safe. The file is read on
 * the thread of a connection.
 */
final class RevocationList {
  private final Duration reloadInterval;

  /** Held by the thread that reads the file. Other threads continue with the latest result. */
  private final ReentrantLock reading = new ReentrantLock();

  private volatile Loaded latest;

  /** The last usable file, and the problem and time of the last attempt to read it. */
  private record Loaded(
      PemFile file, Set<BigInteger> serials, Optional<String> problem, long nanos) {}

  /** @throws InvalidConfigException if the file is missing or invalid */
  RevocationList(Path path, Duration reloadInterval) {
    this.reloadInterval = reloadInterval;
    PemFile file = PemFile.read(path);
    this.latest = new Loaded(file, serialsIn(file), Optional.empty(), System.nanoTime());
  }

  void check(X509Certificate certificate) throws CertificateException {
    Loaded list = current();
    if (list.problem.isPresent()) {
      throw Refusal.REJECTED.of(
          certificate,
          "can't be checked for revocation: "
              + list.problem.get()
              + "; replace the file, no restart is needed");
    }
    if (list.serials.contains(certificate.getSerialNumber())) {
      throw Refusal.REVOKED.of(certificate, "was revoked");
    }
  }

  /**
   * Answers by the last usable file, because a missing one is no reason to end open connections. Reads the file at most once in
   * the interval, however many connections ask.
   */
  boolean lists(BigInteger serial) {
    return (isDue() ? current() : latest).serials.contains(serial);
  }

  private boolean isDue() {
    return System.nanoTime() - latest.nanos >= reloadInterval.toNanos();
  }

  /** Reloads the file when that is due, and after each failure, because the file may just have been incomplete. */
  private Loaded current() {
    if ((latest.problem.isPresent() || isDue()) && reading.tryLock()) {
      try {
        Loaded before = latest;
        latest = reload(before);
      } finally {
        reading.unlock();
      }
    }
    return latest;
  }

  private static Loaded reload(Loaded before) {
    long now = System.nanoTime();
    try {
      PemFile file = PemFile.read(before.file.path());
      return new Loaded(
          file, file.equals(before.file) ? before.serials : serialsIn(file), Optional.empty(), now);
    } catch (RuntimeException e) {
      return new Loaded(
          before.file, before.serials, Optional.of(String.valueOf(e.getMessage())), now);
    }
  }

  private static Set<BigInteger> serialsIn(PemFile file) {
    return file.revocationLists().stream()
        .map(X509CRL::getRevokedCertificates)
        .filter(Objects::nonNull)
        .flatMap(Set::stream)
        .map(X509CRLEntry::getSerialNumber)
        .collect(Collectors.toUnmodifiableSet());
  }
}
