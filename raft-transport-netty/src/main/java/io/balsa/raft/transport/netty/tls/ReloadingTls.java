package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.tls.PathRules.Role;
import io.netty.handler.ssl.SslContext;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS contexts that are rebuilt when their files change. When a connection asks for a context, the files are read again
 * if the last check was longer ago than {@link TlsSettings.Builder#reloadInterval}. If the content of the files has
 * changed, new connections use new contexts. The transport closes an existing connection only if the other host's certificate is
 * no longer accepted.
 *
 * <p>If a changed file is invalid, or the certificate doesn't belong to the key, the previous contexts remain in use
 * and a warning is logged. The revocation list is reloaded independently. Thread-safe. The files are read on the calling thread.
 */
public final class ReloadingTls implements TlsContexts {
  private static final Logger log = LoggerFactory.getLogger(ReloadingTls.class);

  /** A warning is logged when less than a tenth of the certificate's lifetime remains. */
  private static final int LIFETIME_PART_LEFT = 10;

  /** The pause before invalid files are read again, in which a program that renews certificates can replace the remaining files. */
  private static final long REPLACEMENT_NANOS = 200_000_000;

  private final TlsSettings settings;
  private final Optional<RevocationList> revoked;

  /** Held by the thread that reads the files. Other threads continue with the current contexts. */
  private final ReentrantLock reading = new ReentrantLock();

  private volatile Contexts current;
  private volatile long checkedAtNanos = System.nanoTime();

  // The following fields are written only while the lock "reading" is held.
  private volatile String lastProblem = "";
  private boolean expiryLogged;

  private final AtomicReference<String> lastDisconnection = new AtomicReference<>("");

  /** The contexts, and the content of the files from which they are built. */
  private static final class Contexts {
    private final Map<Path, Bytes> files;
    private final Optional<Identity> identity;
    private final CertificatesInUse certificates;
    private final Optional<SslContext> server;
    private final Supplier<SslContext> clientFactory;
    private final Supplier<CertificateVerifier> verifierFactory;
    private @Nullable SslContext client; // Guarded by this.
    private volatile @Nullable CertificateVerifier verifier;

    Contexts(
        Map<Path, Bytes> files,
        Optional<Identity> identity,
        CertificatesInUse certificates,
        Optional<SslContext> server,
        Supplier<SslContext> clientFactory,
        Supplier<CertificateVerifier> verifierFactory) {
      this.verifierFactory = verifierFactory;
      this.files = files;
      this.identity = identity;
      this.certificates = certificates;
      this.server = server;
      this.clientFactory = clientFactory;
    }

    CertificateVerifier verifier() {
      CertificateVerifier known = verifier;
      if (known == null) {
        known = verifierFactory.get();
        verifier = known;
      }
      return known;
    }

    /**
     * Builds the context when the first outbound connection needs it. Some hosts only accept connections, and loading
     * the native TLS library or the CA certificates of the Java runtime would delay their start.
     */
    synchronized SslContext client() {
      if (client == null) {
        client = clientFactory.get();
      }
      return client;
    }
  }

  private ReloadingTls(TlsSettings settings) {
    this.settings = settings;
    this.revoked =
        settings.revocationList.map(
            path -> duringReplacement(() -> new RevocationList(path, settings.reloadInterval)));
    this.current = loadFirst();
    checkExpiry();
  }

  /** @throws InvalidConfigException if a file is missing or invalid; the message names the file and the problem */
  public static ReloadingTls load(TlsSettings settings) {
    return new ReloadingTls(settings);
  }

  /** @throws IllegalStateException if the settings contain no certificate for servers */
  @Override
  public SslContext server() {
    return latest()
        .server
        .orElseThrow(() -> new IllegalStateException("a TLS server needs a certificate and a key"));
  }

  @Override
  public SslContext client() {
    return latest().client();
  }

  /** Returns the certificate that this host presents to new connections; empty if it has none. */
  public Optional<X509Certificate> certificate() {
    return current.identity.map(Identity::certificate);
  }

  /** Returns what a new connection would use. Like such a connection, reads the files if a check is due. */
  @Internal
  public CertificatesInUse inspect() {
    CertificatesInUse loaded = latest().certificates;
    return new CertificatesInUse(
        loaded.server(), loaded.client(), loaded.authorities(), lastProblem);
  }

  /** Whether the certificates of hosts in this role are verified. */
  boolean verifies(Role role) {
    return role == Role.CLIENT ? settings.clientCertificateRequired : !settings.anyServerTrusted;
  }

  /** Returns what a new connection would be verified by. Like such a connection, reads the files if a check is due. */
  CertificateVerifier verifier() {
    return latest().verifier();
  }

  Duration reloadInterval() {
    return settings.reloadInterval;
  }

  /** Logs a reason only once in a row, because many connections may share a certificate. */
  void onDisconnected(@Nullable SocketAddress host, String reason) {
    if (!reason.equals(lastDisconnection.getAndSet(reason))) {
      log.warn("closing the TLS connection with {}: {}", host, reason);
    }
  }

  private Contexts latest() {
    if (isCheckDue() && reading.tryLock()) {
      try {
        if (isCheckDue()) {
          reload();
          checkExpiry();
          checkedAtNanos = System.nanoTime();
        }
      } finally {
        reading.unlock();
      }
    }
    return current;
  }

  private boolean isCheckDue() {
    return System.nanoTime() - checkedAtNanos >= settings.reloadInterval.toNanos();
  }

  private void reload() {
    try {
      Map<Path, Bytes> files = read();
      if (!files.equals(current.files)) {
        current = load(files);
        expiryLogged = false;
      }
      lastProblem = "";
    } catch (RuntimeException e) { // whatever is wrong with a file, connections continue to work
      String problem =
          e instanceof InvalidConfigException ? String.valueOf(e.getMessage()) : e.toString();
      if (!problem.equals(lastProblem)) {
        lastProblem = problem;
        log.warn(
            "can't use the changed TLS files, so the previous certificates remain in use: {}."
                + " The files are read again after each change, without a restart",
            problem);
      }
    }
  }

  private Map<Path, Bytes> read() {
    Map<Path, Bytes> files = new LinkedHashMap<>();
    settings.files().forEach(path -> files.put(path, PemFile.read(path).content()));
    return files;
  }

  /**
   * Loads the files at the start. After a failure, tries again if the files have changed, because they may be replaced one after
   * the other. Unlike a reload, it has no earlier contexts to fall back to.
   */
  private Contexts loadFirst() {
    Map<Path, Bytes> files = duringReplacement(this::read);
    while (true) {
      try {
        return load(files);
      } catch (InvalidConfigException e) {
        LockSupport.parkNanos(REPLACEMENT_NANOS);
        Map<Path, Bytes> changed = duringReplacement(this::read);
        if (changed.equals(files)) {
          throw e;
        }
        files = changed;
      }
    }
  }

  /** Tries twice, because some tools delete a file before they write its successor. */
  private static <T> T duringReplacement(Supplier<T> read) {
    try {
      return read.get();
    } catch (InvalidConfigException e) {
      LockSupport.parkNanos(REPLACEMENT_NANOS);
      return read.get();
    }
  }

  private Contexts load(Map<Path, Bytes> files) {
    TlsContextFactory factory = new TlsContextFactory(settings, files, revoked);
    factory.checkFiles();
    Optional<Identity> server = settings.serverKey.map(factory::identity);
    Optional<Identity> client =
        settings.clientKey.equals(settings.serverKey)
            ? server
            : settings.clientKey.map(factory::identity);
    Contexts loaded =
        new Contexts(
            files,
            server.or(() -> client),
            factory.inUse(),
            server.map(factory::server),
            () -> factory.client(client),
            factory::verifier);
    loaded.identity.ifPresent(own ->
        log.info(
            "using TLS {}, valid until {} (implementation: {})",
            describe(own.certificate()),
            own.certificate().getNotAfter().toInstant(),
            factory.provider()));
    return loaded;
  }

  private String describe(X509Certificate own) {
    return CertificateNames.describe(own)
        + settings.purpose.map(purpose -> " for " + purpose).orElse("");
  }

  /** Logs one warning per certificate if the certificate has expired or will expire soon. */
  private void checkExpiry() {
    if (expiryLogged || current.identity.isEmpty()) {
      return;
    }
    X509Certificate own = current.identity.get().certificate();
    Instant end = own.getNotAfter().toInstant();
    Duration lifetime = Duration.between(own.getNotBefore().toInstant(), end);
    boolean expired = Instant.now().isAfter(end);
    if (Instant.now().isAfter(end.minus(lifetime.dividedBy(LIFETIME_PART_LEFT)))) {
      expiryLogged = true;
      log.warn(
          "the TLS {} {} {}. Other hosts refuse expired certificates."
              + " Replace the file with a renewed certificate; no restart is needed",
          describe(own),
          expired ? "expired on" : "expires on",
          end);
    }
  }
}
