package io.balsa.raft.s3;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Creates the SDK's client at its first use, so that a node's start neither waits for it nor fails with it. Thread-safe. */
final class LazyClient {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(15);

  /** The timeout of one S3 call, including its retries. It also ends a stalled upload, because sockets have no timeout for writes. */
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(2);

  private final S3Location location;
  private @Nullable S3Client created;

  LazyClient(S3Location location) {
    this.location = location;
  }

  synchronized S3Client get() {
    if (created == null) {
      created = create();
    }
    return created;
  }

  private S3Client create() {
    Optional<URI> endpoint =
        location
            .endpoint()
            .or(() -> variable("AWS_ENDPOINT_URL_S3").map(URI::create))
            .or(() -> variable("AWS_ENDPOINT_URL").map(URI::create));
    String aws =
        "https://s3.%samazonaws.com"
            .formatted(location.region().map(name -> name + ".").orElse(""));
    UrlConnectionHttpClient.Builder http =
        UrlConnectionHttpClient.builder()
            .proxyConfiguration(proxy(endpoint.orElse(URI.create(aws))))
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(READ_TIMEOUT);
    variable("AWS_CA_BUNDLE")
        .ifPresent(file -> http.tlsTrustManagersProvider(() -> trusting(Path.of(file))));
    // Turns off the SDK's optional checksums. Objects have their own, and not all servers support
    // those of the SDK.
    S3ClientBuilder client =
        S3Client.builder()
            .httpClientBuilder(http)
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(
                s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
            .overrideConfiguration(calls -> calls.apiCallTimeout(CALL_TIMEOUT));
    endpoint.ifPresent(
        url -> client.endpointOverride(url).forcePathStyle(true).region(regionOutsideAws()));
    location.region().map(Region::of).ifPresent(client::region);
    return client.build();
  }

  /** Chooses the proxy from the environment variables. Without such a variable, the JVM's properties for the target's scheme apply. */
  private static ProxyConfiguration proxy(URI target) {
    ProxyConfiguration.Builder proxy =
        ProxyConfiguration.builder()
            .useEnvironmentVariablesValues(false)
            .useSystemPropertyValues(false);
    Proxies.choose(target, System.getenv())
        .ifPresent(url -> {
          Optional<Proxies.HostAndPort> address = Proxies.address(url);
          if (address.isEmpty()
              || url.toString().contains("@")
              || !url.getScheme().equals("http")) {
            throw SdkClientException.create(
                "the proxy for %s must be http://HOST:PORT, without a user"
                    .formatted(target.getScheme()));
          }
          proxy.endpoint(URI.create("http://" + address.get().host() + ":" + address.get().port()));
        });
    return proxy.build();
  }

  private static Region regionOutsideAws() {
    return new AwsRegionProviderChain(
            new SystemSettingsRegionProvider(),
            new AwsProfileRegionProvider(),
            () -> Region.US_EAST_1)
        .getRegion();
  }

  private static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isEmpty());
  }

  private static TrustManager[] trusting(Path bundle) {
    try (InputStream in = Files.newInputStream(bundle)) {
      KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
      authorities.load(null, null);
      for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        authorities.setCertificateEntry("ca" + authorities.size(), one);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(authorities);
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw SdkClientException.create("can't read the certificates in AWS_CA_BUNDLE: " + e, e);
    }
  }
}
