package io.balsa.raft.transport.netty.tls;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.Map;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** A certificate that may break any rule. Without extensions, it has version 1. */
final class DraftCertificate {
  String name;
  String keyType = "secp256r1";

  /** The algorithm with which this certificate's key signs. */
  String signature = "SHA256withECDSA";

  DraftCertificate issuer = this;
  boolean hasCriticalNames;
  int serial = 1;
  int firstDay = -9;
  int lastDay = 9;
  final Map<ASN1ObjectIdentifier, ASN1Encodable> extensions = new LinkedHashMap<>();
  private @Nullable KeyPair keys;

  DraftCertificate(String name) {
    this.name = name;
  }

  DraftCertificate with(ASN1ObjectIdentifier extension, ASN1Encodable value) {
    extensions.put(extension, value);
    return this;
  }

  void signs(String type, String algorithm) {
    keyType = type;
    signature = algorithm;
  }

  private KeyPair keys() throws Exception {
    if (keys == null) {
      String[] typeAndBits = keyType.split(" ", -1);
      boolean isCurve = keyType.startsWith("secp");
      KeyPairGenerator generator = KeyPairGenerator.getInstance(isCurve ? "EC" : typeAndBits[0]);
      if (isCurve) {
        generator.initialize(new ECGenParameterSpec(keyType));
      } else if (typeAndBits.length > 1) {
        BigInteger exponent =
            typeAndBits.length > 2 ? new BigInteger(typeAndBits[2]) : RSAKeyGenParameterSpec.F4;
        generator.initialize(
            new RSAKeyGenParameterSpec(Integer.parseInt(typeAndBits[1]), exponent));
      }
      keys = generator.generateKeyPair();
    }
    return keys;
  }

  String keyPem(String label) throws Exception {
    return pem(label, keys().getPrivate().getEncoded());
  }

  String certificatePem() throws Exception {
    JcaContentSignerBuilder algorithm = new JcaContentSignerBuilder(issuer.signature);
    if (issuer.signature.endsWith("MGF1")) {
      algorithm.setProvider(new BouncyCastleProvider());
    }
    ContentSigner signer = algorithm.build(issuer.keys().getPrivate());
    ASN1EncodableVector fields = new ASN1EncodableVector();
    if (!extensions.isEmpty()) {
      fields.add(new DERTaggedObject(0, new ASN1Integer(2)));
    }
    fields.add(new ASN1Integer(serial));
    fields.add(signer.getAlgorithmIdentifier());
    fields.add(issuer.subject());
    fields.add(sequence(day(firstDay), day(lastDay)));
    fields.add(subject());
    fields.add(SubjectPublicKeyInfo.getInstance(keys().getPublic().getEncoded()));
    if (!extensions.isEmpty()) {
      ExtensionsGenerator all = new ExtensionsGenerator();
      for (var extension : extensions.entrySet()) {
        boolean isCritical =
            hasCriticalNames || !extension.getKey().equals(Extension.subjectAlternativeName);
        all.addExtension(extension.getKey(), isCritical, extension.getValue());
      }
      fields.add(new DERTaggedObject(3, all.generate()));
    }
    DERSequence signed = new DERSequence(fields);
    signer.getOutputStream().write(signed.getEncoded());
    DERBitString value = new DERBitString(signer.getSignature());
    return pem(
        "CERTIFICATE", sequence(signed, signer.getAlgorithmIdentifier(), value).getEncoded());
  }

  private ASN1Encodable subject() {
    return name.isEmpty() ? sequence() : new X500Name("CN=" + name);
  }

  private static DERSequence sequence(ASN1Encodable... parts) {
    return new DERSequence(parts);
  }

  private static Time day(int fromToday) {
    return new Time(Date.from(Instant.now().plus(Duration.ofDays(fromToday))));
  }

  private static String pem(String label, byte[] der) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(label, Base64.getMimeEncoder().encodeToString(der), label);
  }
}
