package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The frame of each object: magic number, version, whether it is encrypted, nonce, body, CRC-32C. The checksum and the
 * tag of AES-GCM also cover the object's name. The checksum distinguishes damage from a wrong key.
 */
final class Envelope {
  private static final int MAGIC = 0x42415243; // "BARC"
  private static final byte VERSION = 4;
  private static final int UNENCRYPTED = 0;
  private static final int ENCRYPTED = 1;
  private static final int NONCE_BYTES = 12;
  private static final int HEADER_BYTES = 6 + NONCE_BYTES;
  private static final int TAG_BYTES = 16;

  static final Envelope PLAIN = new Envelope(Optional.empty());

  private final @Nullable SecretKeySpec key;

  Envelope(Optional<Bytes> key) {
    if (key.isPresent() && key.get().size() != 32) {
      throw new IllegalArgumentException("an archive's key has 32 bytes, not " + key.get().size());
    }
    this.key = key.map(bytes -> new SecretKeySpec(bytes.toByteArray(), "AES")).orElse(null);
  }

  boolean hasKey() {
    return key != null;
  }

  Bytes seal(String name, Bytes body, RandomGenerator random) throws IOException {
    byte[] nonce = new byte[NONCE_BYTES];
    if (key != null) {
      random.nextBytes(nonce);
    }
    Bytes content = crypt(Cipher.ENCRYPT_MODE, name, nonce, body);
    byte[] object = new byte[HEADER_BYTES + content.size() + Integer.BYTES];
    ByteBuffer out = ByteBuffer.wrap(object);
    out.putInt(MAGIC).put(VERSION).put((byte) (key == null ? UNENCRYPTED : ENCRYPTED)).put(nonce);
    content.writeTo(out);
    out.putInt(checksum(name, Bytes.wrap(object, 0, out.position())));
    return Bytes.wrap(object);
  }

  static boolean isIntact(String name, Bytes object) {
    int end = object.size() - Integer.BYTES;
    return end >= HEADER_BYTES
        && object.slice(end).asByteBuffer().getInt() == checksum(name, object.slice(0, end));
  }

  Bytes open(String name, Bytes object) throws IOException {
    ByteBuffer header = object.asByteBuffer();
    if (!isIntact(name, object)) {
      throw new ArchiveException(name, "is damaged or belongs elsewhere: checksum mismatch");
    } else if (header.getInt() != MAGIC) {
      throw new ArchiveException(name, "isn't an object of Balsa");
    }
    try {
      UnsupportedFormatException.check(
          "archive object " + name, "format", Byte.toUnsignedInt(header.get()), VERSION);
    } catch (UnsupportedFormatException e) {
      // Not an ArchiveException: readers skip a damaged object, and the archiver replaces it.
      throw new IOException(e.getMessage(), e);
    }
    if ((header.get() == UNENCRYPTED) != (key == null)) {
      throw new ArchiveException(
          name,
          key == null
              ? "is encrypted: specify the key file"
              : "isn't encrypted, but a key is set: remove the key. A new key needs a new location");
    }
    byte[] nonce = new byte[NONCE_BYTES];
    header.get(nonce);
    Bytes content = object.slice(HEADER_BYTES, object.size() - Integer.BYTES);
    return crypt(Cipher.DECRYPT_MODE, name, nonce, content);
  }

  private Bytes crypt(int mode, String name, byte[] nonce, Bytes input) throws IOException {
    if (key == null) {
      return input;
    }
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
      cipher.updateAAD(Bytes.utf8(name).toByteArray());
      return Bytes.wrap(input.<byte[], GeneralSecurityException>readWith(cipher::doFinal));
    } catch (AEADBadTagException e) {
      throw new ArchiveException(
          name,
          "was encrypted with another key: use the archive's key. A new key needs a new location");
    } catch (GeneralSecurityException e) {
      throw new IOException("AES-GCM has failed for " + name, e);
    }
  }

  private static int checksum(String name, Bytes content) {
    CRC32C checksum = new CRC32C();
    Bytes.utf8(name).update(checksum);
    content.update(checksum);
    return (int) checksum.getValue();
  }
}
