package io.balsa.kv.admin;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.admin.KeyEntry;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.admin.ListKeysResponse;
import io.balsa.kv.state.ReadView;
import io.balsa.raft.model.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Lists keys like the files of a directory. Stateless. */
final class KeyFolders {
  private static final String SEPARATOR = "/";
  private static final int LIMIT = 100;
  private static final int LIMIT_MAX = 1000;

  /** The approximate maximum size of a page, because a single key may have more than a megabyte. */
  private static final int BYTES_MAX = 1 << 20;

  private static final int BATCH_MAX = 64;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private KeyFolders() {}

  static KeyRange range(ListKeysRequest request) {
    return KeyRange.prefix(Bytes.wrap(request.getPrefix().toByteArray()));
  }

  /**
   * Reads the first key, skips its folder, reads the next key, and so on. While there are no folders to skip, reads more
   * and more keys at once, because each read has to find its first key.
   */
  static ListKeysResponse.Builder list(ListKeysRequest request, ReadView view) {
    ListKeysResponse.Builder response = ListKeysResponse.newBuilder();
    long limit = request.getLimit() <= 0 ? LIMIT : Math.min(request.getLimit(), LIMIT_MAX);
    KeyRange range = range(request);
    ByteString end = bytes(range.end());
    ByteString next = later(request.getStart(), bytes(range.key()));
    int size = 0;
    int batch = 1;
    while (true) {
      List<KeyValue> keys = read(next, end, batch, view);
      batch = Math.min(2 * batch, BATCH_MAX);
      for (KeyValue found : keys) {
        if (response.getEntriesCount() >= limit || size >= BYTES_MAX) {
          return response.setNext(next);
        }
        KeyEntry entry = entry(request, found);
        response.addEntries(entry);
        size += entry.getKey().size();
        next = after(entry);
        if (entry.getFolder()) {
          batch = 1;
          break;
        }
      }
      if (keys.isEmpty() || next.equals(ZERO)) {
        return response; // There is no further key, or none can follow the last folder.
      }
    }
  }

  private static List<KeyValue> read(ByteString key, ByteString end, int keysMax, ReadView view) {
    RangeRequest range =
        RangeRequest.newBuilder().setKey(key).setRangeEnd(end).setKeysOnly(true).build();
    return view.page(range, keysMax, BYTES_MAX);
  }

  /**
   * Returns the higher of two keys. It keeps a page from starting before the requested range, where the caller may have no
   * permission.
   */
  private static ByteString later(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b) > 0 ? a : b;
  }

  private static KeyEntry entry(ListKeysRequest request, KeyValue found) {
    String separator = latin1(request.getSeparatorBytes());
    separator = separator.isEmpty() ? SEPARATOR : separator;
    String prefix = latin1(request.getPrefix());
    // A separator at the start of a name belongs to the name: the first folder of /a/b is /a/.
    boolean isFolder = prefix.isEmpty() || prefix.endsWith(separator);
    String key = latin1(found.getKey());
    int nameAt = prefix.length();
    if (isFolder && key.startsWith(separator, nameAt)) {
      nameAt += separator.length();
    }
    int end = key.indexOf(separator, nameAt);
    if (end < 0) {
      return KeyEntry.newBuilder()
          .setKey(found.getKey())
          .setModRevision(found.getModRevision())
          .setVersion(found.getVersion())
          .build();
    }
    // A copy, because a substring would retain the whole key.
    ByteString folder = found.getKey().substring(0, end + separator.length());
    return KeyEntry.newBuilder()
        .setKey(ByteString.copyFrom(folder.asReadOnlyByteBuffer()))
        .setFolder(true)
        .build();
  }

  /** Returns the first possible key after a listed key, or after all keys of a listed folder. */
  private static ByteString after(KeyEntry entry) {
    return entry.getFolder()
        ? bytes(KeyRange.prefix(Bytes.wrap(entry.getKey().toByteArray())).end())
        : entry.getKey().concat(ZERO);
  }

  /** Converts each byte to one character, so that strings can be searched for any bytes. */
  private static String latin1(ByteString bytes) {
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }

  private static ByteString bytes(Bytes bytes) {
    return ByteString.copyFrom(bytes.toByteArray());
  }
}
