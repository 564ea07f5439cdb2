package io.balsa.kv.server.config;

import com.nimbusds.jose.JWSAlgorithm;
import io.balsa.kv.auth.JwtConfig;
import io.balsa.raft.model.InvalidConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Parses {@code --auth-token=jwt,...}. */
final class JwtFlag {
  private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);

  private JwtFlag() {}

  /**
   * Parses the options after {@code jwt,} and reads the key files.
   * @throws IllegalArgumentException if an option or key is invalid
   */
  static JwtConfig parse(String options) {
    Map<String, String> optionValues = new TreeMap<>();
    for (String option : options.split(",", -1)) {
      String[] nameAndValue = option.split("=", 2);
      if (nameAndValue.length != 2 || optionValues.put(nameAndValue[0], nameAndValue[1]) != null) {
        throw new IllegalArgumentException(
            "invalid or repeated option '" + option + "', expected NAME=VALUE");
      }
    }
    String method = optionValues.remove("sign-method");
    if (method == null) {
      throw new IllegalArgumentException("sign-method is missing");
    }
    Optional<Path> publicKey = Optional.ofNullable(optionValues.remove("pub-key")).map(Path::of);
    Optional<Path> privateKey = Optional.ofNullable(optionValues.remove("priv-key")).map(Path::of);
    Duration ttl =
        Optional.ofNullable(optionValues.remove("ttl")).map(GoDuration::parse).orElse(DEFAULT_TTL);
    if (!optionValues.isEmpty()) {
      throw new IllegalArgumentException(
          "unknown options: " + String.join(", ", optionValues.keySet()));
    }
    if (ttl.isNegative() || ttl.isZero()) {
      throw new IllegalArgumentException("ttl must be positive");
    }
    JWSAlgorithm algorithm = JWSAlgorithm.parse(method);
    try {
      JwtKeys keys = JwtKeys.read(algorithm, publicKey.orElse(null), privateKey.orElse(null));
      return new JwtConfig(algorithm, keys.signer(), keys.verifier(), ttl);
    } catch (IOException e) {
      throw new IllegalArgumentException("failed to read a key file: " + e, e);
    } catch (InvalidConfigException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("invalid key for " + method + ": " + e, e);
    }
  }
}
