package io.balsa.kv.server.config;

import static io.balsa.kv.state.auth.AuthCommandBuilders.caller;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.balsa.kv.api.KvError;
import io.balsa.kv.auth.JwtConfig;
import io.balsa.kv.auth.JwtTokens;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.balsa.kv.state.auth.AuthCommands;
import io.balsa.kv.state.auth.AuthState;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class JwtTokensTest {
  private static final Clock NOON =
      Clock.fixed(Instant.parse("2030-01-01T12:00:00Z"), ZoneOffset.UTC);

  /** Shared by all tests, because generating a key pair takes seconds. */
  private static final KeyPair RSA = rsaPair();

  @TempDir private Path dir;

  private static KeyPair rsaPair() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2048);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every Java has RSA", e);
    }
  }

  private static AuthState enabledAuth() {
    AuthState state = AuthCommands.of(AuthCommandBuilders.userAdd("u").build(), AuthState.INITIAL);
    for (KvCommand.Builder command : AuthCommandBuilders.rootAndEnable()) {
      state = AuthCommands.of(command.build(), state);
    }
    return state;
  }

  private static JwtConfig parse(String options) {
    return JwtFlag.parse(options);
  }

  private static JwtTokens tokens(String options, Clock clock) {
    return new JwtTokens(parse(options), clock, 1 << 10);
  }

  private String pem(String name, String label, byte[] content) throws IOException {
    String text =
        "-----BEGIN %s-----\n%s\n-----END %s-----\n"
            .formatted(label, Base64.getMimeEncoder().encodeToString(content), label);
    return Files.writeString(dir.resolve(name), text).toString();
  }

  private String rsa(String method) throws IOException {
    KeyPair pair = RSA;
    return "pub-key="
        + pem("pub", "PUBLIC KEY", pair.getPublic().getEncoded())
        + ",priv-key="
        + pem("priv", "PRIVATE KEY", pair.getPrivate().getEncoded())
        + ",sign-method="
        + method;
  }

  private String hmac() throws IOException {
    Path secret = Files.write(dir.resolve("secret"), new byte[32]);
    return "priv-key=" + secret + ",sign-method=HS256";
  }

  private static String issue(JwtTokens tokens, AuthState auth) {
    return tokens.issue(caller("u", auth.revision())).join();
  }

  private static void assertRejected(
      JwtTokens tokens, String token, AuthState auth, KvError error) {
    assertThatThrownBy(() -> tokens.resolve(token, auth)).hasMessage(error.text());
  }

  @Test
  void tokenOfEveryAlgorithmIsVerified() throws Exception {
    AuthState auth = enabledAuth();
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    KeyPair pair = generator.generateKeyPair();
    String ec =
        "pub-key="
            + pem("ec-pub", "PUBLIC KEY", pair.getPublic().getEncoded())
            + ",priv-key="
            + pem("ec-priv", "PRIVATE KEY", pair.getPrivate().getEncoded())
            + ",sign-method=ES256";
    for (String options : new String[] {rsa("RS256"), rsa("PS512"), ec, hmac()}) {
      JwtTokens tokens = tokens(options, NOON);
      assertThat(tokens.resolve(issue(tokens, auth), auth))
          .as(options)
          .isEqualTo(caller("u", auth.revision()));
    }
  }

  @Test
  void pkcs1KeysAreRead() throws Exception {
    byte[] pkcs8 = RSA.getPrivate().getEncoded();
    byte[] pkcs1 = Arrays.copyOfRange(pkcs8, 26, pkcs8.length);
    String options =
        "priv-key=" + pem("old", "RSA PRIVATE KEY", pkcs1) + ",sign-method=RS256,ttl=10m";
    JwtTokens tokens = tokens(options, NOON);
    String token = issue(tokens, enabledAuth());
    assertThat(tokens.resolve(token, enabledAuth()).getUser()).isEqualTo("u");

    byte[] x509 = RSA.getPublic().getEncoded();
    byte[] pkcs1Public = Arrays.copyOfRange(x509, 24, x509.length);
    String publicOnly = "pub-key=" + pem("old-pub", "RSA PUBLIC KEY", pkcs1Public);
    assertThat(
            tokens(publicOnly + ",sign-method=RS256", NOON).resolve(token, enabledAuth()).getUser())
        .isEqualTo("u");
  }

  /** The file of the private key has the format of {@code openssl ecparam -genkey}: parameters, then the key. */
  @Test
  void publicKeyMayBeCertificate() throws Exception {
    X509Bundle certificate =
        new CertificateBuilder()
            .subject("CN=token-signer")
            .algorithm(CertificateBuilder.Algorithm.ecp256)
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    byte[] pkcs8 = certificate.getKeyPair().getPrivate().getEncoded();
    byte[] sec1 = Arrays.copyOfRange(pkcs8, 28, pkcs8.length);
    String parameters = Files.readString(Path.of(pem("parameters", "EC PARAMETERS", new byte[9])));
    Path key = Path.of(pem("ec", "EC PRIVATE KEY", sec1));
    Files.writeString(key, parameters + Files.readString(key));
    Path pub = Files.writeString(dir.resolve("cert"), certificate.getCertificatePEM());
    JwtTokens tokens = tokens("pub-key=" + pub + ",priv-key=" + key + ",sign-method=ES256", NOON);
    assertThat(tokens.resolve(issue(tokens, enabledAuth()), enabledAuth()).getUser())
        .isEqualTo("u");
    assertThatThrownBy(
            () -> parse(rsa("RS256").replace(dir.resolve("pub").toString(), pub.toString())))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void publicKeyOfOtherPairIsRejected() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    String options =
        "pub-key="
            + pem("one", "PUBLIC KEY", generator.generateKeyPair().getPublic().getEncoded())
            + ",priv-key="
            + pem("other", "PRIVATE KEY", generator.generateKeyPair().getPrivate().getEncoded())
            + ",sign-method=ES256";
    assertThatThrownBy(() -> parse(options)).hasMessageContaining("same key pair");
  }

  @Test
  void memberWithOnlyPublicKeyVerifiesButCannotIssue() throws Exception {
    String options = rsa("RS256");
    String token = issue(tokens(options, NOON), enabledAuth());
    JwtTokens verifier = tokens(options.replaceAll("priv-key=[^,]*,", ""), NOON);
    assertThat(verifier.resolve(token, enabledAuth()).getUser()).isEqualTo("u");
    assertThatThrownBy(() -> issue(verifier, enabledAuth()))
        .hasStackTraceContaining(KvError.INVALID_AUTH_TOKEN.text());
  }

  @Test
  void tokenExpiresAfterTtlOrPasswordChange() throws Exception {
    String options = hmac() + ",ttl=10m";
    AuthState auth = enabledAuth();
    String token = issue(tokens(options, NOON), auth);
    JwtTokens later = tokens(options, Clock.offset(NOON, Duration.ofMinutes(9)));
    assertThat(later.resolve(token, auth).getUser()).isEqualTo("u");
    AuthState moreRoles = AuthCommands.of(AuthCommandBuilders.roleAdd("r").build(), auth);
    assertThat(later.resolve(token, moreRoles).getAuthRevision()).isEqualTo(moreRoles.revision());
    AuthState changed =
        AuthCommands.of(
            KvCommand.newBuilder()
                .setUserChangePassword(AuthUserChangePasswordRequest.newBuilder().setName("u"))
                .build(),
            auth);
    assertRejected(later, token, changed, KvError.AUTH_OLD_REVISION);
    assertRejected(later, token, AuthState.INITIAL, KvError.INVALID_AUTH_TOKEN);
    JwtTokens expired = tokens(options, Clock.offset(NOON, Duration.ofMinutes(10)));
    assertRejected(expired, token, auth, KvError.INVALID_AUTH_TOKEN);
  }

  @Test
  void forgedTokensAreRejected() throws Exception {
    AuthState auth = enabledAuth();
    JwtTokens tokens = tokens(hmac(), NOON);
    String token = issue(tokens, auth);
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder()
            .claim("username", "root")
            .claim("revision", auth.revision())
            .expirationTime(Date.from(NOON.instant().plusSeconds(60)))
            .build();
    SignedJWT forgedJwt = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims);
    forgedJwt.sign(new MACSigner("another secret of thirty-two bytes"));
    String[] parts = token.split("\\.", -1);
    String otherClaims = forgedJwt.serialize().split("\\.", -1)[1];
    for (String invalidToken :
        new String[] {
          "",
          "x",
          forgedJwt.serialize(),
          new PlainJWT(claims).serialize(),
          parts[0] + "." + otherClaims + "." + parts[2],
          parts[0] + "." + parts[1] + "."
        }) {
      assertRejected(tokens, invalidToken, auth, KvError.INVALID_AUTH_TOKEN);
      assertThat(tokens.mayBeUnapplied(invalidToken, AuthState.INITIAL)).isFalse();
    }
    assertThat(tokens.mayBeUnapplied(token, AuthState.INITIAL)).isTrue();
    assertThat(tokens.mayBeUnapplied(token, auth)).isFalse();
  }

  @Test
  void memberThatHasNotEnabledAuthenticationYetCatchesUp() throws Exception {
    JwtTokens tokens = tokens(rsa("RS256"), NOON);
    AuthState disabled = AuthCommands.of(AuthCommandBuilders.disable().build(), enabledAuth());
    AuthState enabledAgain = AuthCommands.of(AuthCommandBuilders.enable().build(), disabled);

    assertThat(tokens.mayBeUnapplied(issue(tokens, enabledAgain), disabled)).isTrue();
    assertThat(tokens.mayBeUnapplied(issue(tokens, enabledAuth()), disabled)).isFalse();
  }

  @Test
  void tokenWithOtherAlgorithmIsRejected() throws Exception {
    String options = rsa("RS256");
    AuthState auth = enabledAuth();
    String token = issue(tokens(options, NOON), auth);
    assertRejected(
        tokens(options.replace("RS256", "RS512"), NOON), token, auth, KvError.INVALID_AUTH_TOKEN);
  }

  @Test
  void invalidOptionsAreRejected() throws Exception {
    String rsa = rsa("RS256");
    for (String options :
        new String[] {
          "",
          "sign-method=RS256",
          "priv-key=/nowhere,sign-method=RS256",
          rsa.replace("RS256", "XS256"),
          rsa.replace("RS256", "ES256"),
          rsa.replace("sign-method=RS256", "ttl=5m"),
          rsa + ",ttl=0m",
          rsa + ",colour=red",
          rsa + ",sign-method=RS256",
          hmac().replace("priv-key", "pub-key")
        }) {
      assertThatThrownBy(() -> parse(options))
          .as(options)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
