package io.balsa.raft.transport.netty.tls;

import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.HexFormat;
import java.util.Set;

/** The keys and signatures that certificates may have, which are those of Go's TLS. */
final class Algorithms {
  /** The position of digitalSignature among a certificate's key usages (RFC 5280, 4.2.1.3). */
  private static final int DIGITAL_SIGNATURE = 0;

  static final String UNSUPPORTED_KEY =
      "has an unsupported key; issue it for RSA with 1024 to 8192 bits (exponent 65537, not restricted to PSS),"
          + " ECDSA with P-256, P-384 or P-521, or Ed25519";

  // The encoded object identifiers of the curves (RFC 5480 §2.1.1.1).
  private static final String P256 = "2a8648ce3d030107";
  private static final String P384 = "2b81040022";
  private static final String P521 = "2b81040023";

  private static final Set<String> SIGNATURES =
      Set.of(
          "SHA256withRSA",
          "SHA384withRSA",
          "SHA512withRSA",
          "SHA256withECDSA",
          "SHA384withECDSA",
          "SHA512withECDSA",
          "Ed25519");

  private Algorithms() {}

  static boolean isSupported(PublicKey key) {
    if (key instanceof RSAPublicKey rsa) {
      int bits = rsa.getModulus().bitLength();
      return key.getAlgorithm().equals("RSA")
          && bits >= 1024
          && bits <= 8192
          && rsa.getPublicExponent().bitLength() < Integer.SIZE;
    }
    return key instanceof EdECPublicKey edwards
        ? edwards.getParams().getName().equals("Ed25519")
        : Set.of(P256, P384, P521).contains(curve(key));
  }

  private static String curve(PublicKey key) {
    return key instanceof ECPublicKey
        ? HexFormat.of()
            .formatHex(Der.parse(key.getEncoded()).child(0).child(1).content().toByteArray())
        : "";
  }

  static boolean hasSupportedSignature(ParsedCertificate certificate) {
    String name = certificate.fields().getSigAlgName();
    if (!name.equals(ParsedCertificate.PSS)) {
      return SIGNATURES.contains(name);
    }
    try {
      PSSParameterSpec pss = certificate.pssParameters();
      return Set.of(32, 48, 64).contains(pss.getSaltLength())
          && pss.getDigestAlgorithm().equals("SHA-" + Byte.SIZE * pss.getSaltLength())
          && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
          && mask.getDigestAlgorithm().equals(pss.getDigestAlgorithm());
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Whether Netty's BoringSSL refuses hosts with such a key. It has no setting to accept them. */
  static boolean needsJdk(PublicKey key) {
    return key instanceof EdECPublicKey || curve(key).equals(P521);
  }

  /** Whether BoringSSL refuses a host with this certificate: for its key, or a key usage without digitalSignature. */
  static boolean needsJdk(X509Certificate certificate) {
    boolean[] usages = certificate.getKeyUsage();
    return needsJdk(certificate.getPublicKey()) || (usages != null && !usages[DIGITAL_SIGNATURE]);
  }
}
