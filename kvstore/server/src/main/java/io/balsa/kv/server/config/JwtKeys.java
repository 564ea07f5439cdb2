package io.balsa.kv.server.config;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import io.balsa.raft.transport.netty.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.RSAPublicKeySpec;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The keys that sign and verify tokens. The signer is empty on a member with only a public key. Thread-safe. */
record JwtKeys(Optional<JWSSigner> signer, JWSVerifier verifier) {

  /**
   * Reads keys in PEM format. For HMAC algorithms, the private key is the raw secret.
   *
   * @throws io.balsa.raft.model.InvalidConfigException if a file contains no valid key
   */
  static JwtKeys read(JWSAlgorithm algorithm, @Nullable Path publicKey, @Nullable Path privateKey)
      throws GeneralSecurityException, IOException {
    if (publicKey == null && privateKey == null) {
      throw new InvalidKeyException("neither pub-key nor priv-key is set");
    }
    try {
      JwtKeys keys = readFiles(algorithm, publicKey, privateKey);
      if (keys.signer.isPresent() && !keys.isPair(algorithm)) {
        throw new InvalidKeyException("pub-key and priv-key don't belong to the same key pair");
      }
      return keys;
    } catch (JOSEException | ClassCastException e) {
      throw new InvalidKeyException(e.getMessage(), e);
    }
  }

  private static JwtKeys readFiles(
      JWSAlgorithm algorithm, @Nullable Path publicKey, @Nullable Path privateKey)
      throws GeneralSecurityException, IOException, JOSEException {
    if (JWSAlgorithm.Family.HMAC_SHA.contains(algorithm)) {
      return hmac(privateKey);
    }
    if (JWSAlgorithm.Family.RSA.contains(algorithm)) {
      return rsa(publicKey, privateKey);
    }
    if (JWSAlgorithm.Family.EC.contains(algorithm)) {
      return ec(publicKey, privateKey);
    }
    throw new InvalidKeyException("sign-method must be RS, PS, ES or HS with 256, 384 or 512");
  }

  private boolean isPair(JWSAlgorithm algorithm) throws JOSEException {
    JWSHeader header = new JWSHeader(algorithm);
    byte[] sample = new byte[1];
    return verifier.verify(header, sample, signer.orElseThrow().sign(header, sample));
  }

  private static JwtKeys hmac(@Nullable Path file)
      throws GeneralSecurityException, IOException, JOSEException {
    if (file == null) {
      throw new InvalidKeyException(
          "this sign-method requires priv-key=FILE, the file with the secret");
    }
    byte[] secret = Files.readAllBytes(file);
    return new JwtKeys(Optional.of(new MACSigner(secret)), new MACVerifier(secret));
  }

  private static JwtKeys rsa(@Nullable Path publicKey, @Nullable Path privateKey)
      throws GeneralSecurityException {
    if (privateKey == null) {
      return new JwtKeys(
          Optional.empty(), new RSASSAVerifier((RSAPublicKey) publicKey("RSA", publicKey)));
    }
    RSAPrivateCrtKey secret = PemFile.read(privateKey).rsaPrivateKey();
    PublicKey known =
        publicKey == null
            ? KeyFactory.getInstance("RSA")
                .generatePublic(
                    new RSAPublicKeySpec(secret.getModulus(), secret.getPublicExponent()))
            : publicKey("RSA", publicKey);
    return new JwtKeys(
        Optional.of(new RSASSASigner(secret)), new RSASSAVerifier((RSAPublicKey) known));
  }

  private static JwtKeys ec(@Nullable Path publicKey, @Nullable Path privateKey)
      throws GeneralSecurityException, JOSEException {
    ECPublicKey known = (ECPublicKey) publicKey("EC", publicKey);
    JWSVerifier verifier = new ECDSAVerifier(known);
    if (privateKey == null) {
      return new JwtKeys(Optional.empty(), verifier);
    }
    ECPrivateKey secret = (ECPrivateKey) PemFile.read(privateKey).privateKey(known);
    return new JwtKeys(Optional.of(new ECDSASigner(secret)), verifier);
  }

  private static PublicKey publicKey(String algorithm, @Nullable Path file)
      throws InvalidKeyException {
    if (file == null) {
      throw new InvalidKeyException(
          "this sign-method requires pub-key=FILE, a public key or a certificate");
    }
    return PemFile.read(file).publicKey(algorithm);
  }
}
