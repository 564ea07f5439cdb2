package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of a file with certificates, a key or revocation lists. All methods throw an {@link
 * InvalidConfigException} that names the file and the problem. Immutable.
 */
@Internal
public record PemFile(Path path, Bytes content) {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

  private static final byte[] DER_VERSION_0 = {0x02, 0x01, 0x00};
  private static final byte[] DER_NO_UNUSED_BITS = {0x00};

  /** The algorithm identifier of RSA keys (RFC 8017, appendix C). */
  private static final byte[] DER_RSA = HexFormat.of().parseHex("300d06092a864886f70d0101010500");

  private record Block(String type, String body) {}

  public static PemFile read(Path path) {
    try {
      return new PemFile(path, Bytes.wrap(Files.readAllBytes(path)));
    } catch (NoSuchFileException e) {
      throw new InvalidConfigException(path + " doesn't exist");
    } catch (IOException e) {
      throw new InvalidConfigException("can't read " + path + ": " + e.getMessage());
    }
  }

  /** Returns the certificates in the order of the file, at least one. */
  List<ParsedCertificate> certificates() {
    List<ParsedCertificate> certificates = new ArrayList<>();
    for (Block block : blocks()) {
      if (block.type.equals("CERTIFICATE")) {
        certificates.add(certificate(decode(block)));
      }
    }
    if (certificates.isEmpty()) {
      throw invalid("contains no certificate in PEM format (\"-----BEGIN CERTIFICATE-----\")");
    }
    return certificates;
  }

  private ParsedCertificate certificate(byte[] der) {
    try {
      return ParsedCertificate.parse(der);
    } catch (CertificateException e) {
      throw invalid("contains an invalid certificate: " + e.getMessage() + "; issue it again");
    }
  }

  /** Returns the revocation lists, at least one. */
  List<X509CRL> revocationLists() {
    try {
      List<X509CRL> lists =
          CertificateFactory.getInstance("X.509")
              .generateCRLs(new ByteArrayInputStream(content.toByteArray()))
              .stream()
              .map(X509CRL.class::cast)
              .toList();
      if (lists.isEmpty()) {
        throw invalid("contains no certificate revocation list");
      }
      return lists;
    } catch (CRLException | CertificateException e) {
      throw invalid("contains no valid certificate revocation list: " + e.getMessage());
    }
  }

  /**
   * Returns the public key in the file, or the key of the first certificate.
   *
   * @param algorithm the type of the key, for example RSA. A certificate can also contain a key of another type
   */
  public PublicKey publicKey(String algorithm) {
    for (Block block : blocks()) {
      switch (block.type) {
        case "CERTIFICATE":
          return certificate(decode(block)).fields().getPublicKey();
        case "PUBLIC KEY":
          return publicKey(algorithm, decode(block));
        case "RSA PUBLIC KEY":
          byte[] key = Der.encode(Der.BIT_STRING, DER_NO_UNUSED_BITS, decode(block));
          return publicKey(algorithm, Der.encode(Der.SEQUENCE, DER_RSA, key));
        default: // Other blocks, such as "EC PARAMETERS", can precede the key.
      }
    }
    throw invalid("contains neither a public key nor a certificate in PEM format");
  }

  private PublicKey publicKey(String algorithm, byte[] der) {
    try {
      return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(der));
    } catch (GeneralSecurityException e) {
      throw invalid("contains no valid " + algorithm + " key: " + e.getMessage());
    }
  }

  /** Returns the private key in the file, which must have the type of the public key. */
  public PrivateKey privateKey(PublicKey publicKey) {
    return privateKey(
        publicKey.getAlgorithm(), Der.parse(publicKey.getEncoded()).child(0).encoded());
  }

  /** Returns the private RSA key in the file. Keys of this type can be read without their public key. */
  public RSAPrivateCrtKey rsaPrivateKey() {
    return (RSAPrivateCrtKey) privateKey("RSA", DER_RSA);
  }

  private PrivateKey privateKey(String algorithm, byte[] algorithmIdentifier) {
    for (Block block : blocks()) {
      if (block.type.endsWith("PRIVATE KEY")) {
        if (block.type.startsWith("ENCRYPTED") || block.body.contains("4,ENCRYPTED")) {
          throw invalid(
              "contains an encrypted key; decrypt it with: openssl pkey -in "
                  + path
                  + " -out FILE");
        }
        byte[] der = decode(block);
        try {
          // Detects the key's format from its content, because some tools write the wrong PEM
          // label.
          boolean isPkcs8 = Der.parse(der).child(1).tag() == Der.SEQUENCE;
          byte[] pkcs8 = isPkcs8 ? der : toPkcs8(der, algorithmIdentifier);
          return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
          throw invalid(
              "contains no valid private "
                  + algorithm
                  + " key: "
                  + e.getMessage()
                  + "; check that it is the right file, or create a key with the defaults of openssl genpkey");
        }
      }
    }
    throw invalid("contains no private key in PEM format (\"-----BEGIN PRIVATE KEY-----\")");
  }

  /**
   * Converts a key from PKCS#1 ("RSA PRIVATE KEY") or SEC 1 ("EC PRIVATE KEY") to PKCS#8, the only format that Java
   * reads. PKCS#8 adds an algorithm identifier.
   */
  private static byte[] toPkcs8(byte[] key, byte[] algorithmIdentifier) {
    return Der.encode(
        Der.SEQUENCE, DER_VERSION_0, algorithmIdentifier, Der.encode(Der.OCTET_STRING, key));
  }

  private List<Block> blocks() {
    Matcher matcher = BLOCK.matcher(new String(content.toByteArray(), StandardCharsets.ISO_8859_1));
    List<Block> blocks = new ArrayList<>();
    while (matcher.find()) {
      blocks.add(new Block(matcher.group(1), matcher.group(2)));
    }
    return blocks;
  }

  private byte[] decode(Block block) {
    try {
      return Base64.getMimeDecoder().decode(block.body);
    } catch (IllegalArgumentException e) {
      throw invalid("is damaged: a " + block.type + " isn't valid Base64");
    }
  }

  private InvalidConfigException invalid(String problem) {
    return new InvalidConfigException(path + " " + problem);
  }
}
