package io.balsa.raft.transport.netty.tls;

import static io.balsa.raft.transport.netty.tls.Der.BIT_STRING;
import static io.balsa.raft.transport.netty.tls.Der.OCTET_STRING;
import static io.balsa.raft.transport.netty.tls.Der.SEQUENCE;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.balsa.raft.model.Internal;
import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.Signature;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.HexFormat;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/** Encodes a self-signed X.509 certificate in DER (RFC 5280 §4.1). The JDK can sign it, but has no API to build it. */
@Internal
public final class CertificateEncoder {
  // ASN.1 tags.
  private static final int BOOLEAN = 0x01;
  private static final int INTEGER = 0x02;
  private static final int OBJECT_IDENTIFIER = 0x06;
  private static final int UTC_TIME = 0x17;
  private static final int GENERALIZED_TIME = 0x18;
  private static final int DNS_NAME = 0x82;
  private static final int IP_ADDRESS = 0x87;
  private static final int VERSION = 0xa0;
  private static final int EXTENSIONS = 0xa3;

  private static final byte[] ECDSA_WITH_SHA256 = oid("2a8648ce3d040302");
  private static final byte[] SUBJECT_ALT_NAME = oid("551d11");
  private static final byte[] BASIC_CONSTRAINTS = oid("551d13");
  private static final byte[] EXTENDED_KEY_USAGE = oid("551d25");
  private static final byte[] SERVER_AUTH = oid("2b06010505070301");
  private static final byte[] CLIENT_AUTH = oid("2b06010505070302");

  private static final byte[] TRUE = Der.encode(BOOLEAN, new byte[] {-1});
  private static final byte[] VERSION_3 = Der.encode(VERSION, Der.encode(INTEGER, new byte[] {2}));
  private static final int SERIAL_BITS = 128;

  /** The host names that may appear in a certificate. */
  private static final Pattern HOST_NAME =
      Pattern.compile("[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?");

  private CertificateEncoder() {}

  /**
   * Returns a certificate for servers and clients that is its own authority.
   *
   * @param keys EC keys
   * @param hosts names and IP addresses; names with invalid characters are omitted
   */
  public static byte[] encode(
      KeyPair keys, Collection<String> hosts, Instant notBefore, Instant notAfter)
      throws GeneralSecurityException {
    byte[] algorithm = Der.encode(SEQUENCE, ECDSA_WITH_SHA256);
    byte[] name = new X500Principal("O=etcd").getEncoded();
    byte[] content =
        Der.encode(
            SEQUENCE,
            VERSION_3,
            Der.encode(INTEGER, new BigInteger(SERIAL_BITS, new SecureRandom()).toByteArray()),
            algorithm,
            name,
            Der.encode(SEQUENCE, time(notBefore), time(notAfter)),
            name,
            keys.getPublic().getEncoded(),
            Der.encode(EXTENSIONS, extensions(hosts)));
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(keys.getPrivate());
    signature.update(content);
    byte[] unusedBits = {0};
    return Der.encode(
        SEQUENCE, content, algorithm, Der.encode(BIT_STRING, unusedBits, signature.sign()));
  }

  private static byte[] extensions(Collection<String> hosts) {
    byte[][] names = hosts.stream().map(CertificateEncoder::generalName).toArray(byte[][]::new);
    byte[] isCritical = TRUE;
    byte[] isAuthority = TRUE;
    return Der.encode(
        SEQUENCE,
        Der.encode(SEQUENCE, SUBJECT_ALT_NAME, extensionValue(names)),
        Der.encode(SEQUENCE, EXTENDED_KEY_USAGE, extensionValue(SERVER_AUTH, CLIENT_AUTH)),
        Der.encode(SEQUENCE, BASIC_CONSTRAINTS, isCritical, extensionValue(isAuthority)));
  }

  private static byte[] extensionValue(byte[]... fields) {
    return Der.encode(OCTET_STRING, Der.encode(SEQUENCE, fields));
  }

  private static byte[] generalName(String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    if (address != null) {
      return Der.encode(IP_ADDRESS, address);
    }
    return HOST_NAME.matcher(host).matches()
        ? Der.encode(DNS_NAME, host.getBytes(US_ASCII))
        : new byte[0];
  }

  /** Encodes a time. Years before 2050 must have two digits (RFC 5280 §4.1.2.5). */
  private static byte[] time(Instant instant) {
    OffsetDateTime time = instant.atOffset(ZoneOffset.UTC);
    String text = DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'").format(time);
    return time.getYear() < 2050
        ? Der.encode(UTC_TIME, text.substring(2).getBytes(US_ASCII))
        : Der.encode(GENERALIZED_TIME, text.getBytes(US_ASCII));
  }

  private static byte[] oid(String hex) {
    return Der.encode(OBJECT_IDENTIFIER, HexFormat.of().parseHex(hex));
  }
}
