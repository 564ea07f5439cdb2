package io.balsa.kv.auth;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of {@code --auth-token=jwt,...}. Immutable.
 *
 * @param signer empty on a member with only a public key, which can't issue tokens
 */
public record JwtConfig(
    JWSAlgorithm algorithm, Optional<JWSSigner> signer, JWSVerifier verifier, Duration ttl) {}
