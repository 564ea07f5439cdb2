package io.balsa.kv.auth;

import java.time.Duration;
import java.util.Optional;

/**
 * The authentication settings. Immutable.
 *
 * @param jwt the JWT settings; empty for simple tokens
 * @param tokenTtl how long an unused simple token stays valid
 * @param bcryptCost the base-2 logarithm of the number of bcrypt rounds
 * @param certificateUsers whether the common name in a client's certificate identifies the user
 */
public record AuthConfig(
    Optional<JwtConfig> jwt, Duration tokenTtl, int bcryptCost, boolean certificateUsers) {}
