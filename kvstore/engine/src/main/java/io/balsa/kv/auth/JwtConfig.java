package io.balsa.kv.auth;

import com.nimbusds.jose.JWSAlgorithm;
import io.balsa.raft.model.InvalidConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The settings of {@code --auth-token=jwt,...}. Immutable.
 *
 * @param keys the keys for signing and verifying; a member without a signing key can't issue tokens
 */
public record JwtConfig(JWSAlgorithm algorithm, JwtKeys keys, Duration ttl) {
  private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);

  /**
   * Parses the options after {@code jwt,} and reads the key files.
   * @throws IllegalArgumentException if an option or key is invalid
   */
  public static JwtConfig parse(String options, Function<String, Duration> duration) {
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
        Optional.ofNullable(optionValues.remove("ttl")).map(duration).orElse(DEFAULT_TTL);
    if (!optionValues.isEmpty()) {
      throw new IllegalArgumentException(
          "unknown options: " + String.join(", ", optionValues.keySet()));
    }
    if (ttl.isNegative() || ttl.isZero()) {
      throw new IllegalArgumentException("ttl must be positive");
    }
    JWSAlgorithm algorithm = JWSAlgorithm.parse(method);
    try {
      return new JwtConfig(
          algorithm, JwtKeys.read(algorithm, publicKey.orElse(null), privateKey.orElse(null)), ttl);
    } catch (IOException e) {
      throw new IllegalArgumentException("failed to read a key file: " + e, e);
    } catch (InvalidConfigException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("invalid key for " + method + ": " + e, e);
    }
  }
}
