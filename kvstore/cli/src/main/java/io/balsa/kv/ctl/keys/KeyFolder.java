package io.balsa.kv.ctl.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads keys like the entries of a directory. Skips the contents of folders, so that a listing costs little in a large
 * store. All reads return the same revision. Not thread-safe.
 */
final class KeyFolder {
  private static final int PAGE_MAX = 256;

  private final Client client;
  private final String separator;
  private long revision;

  /**
   * A key, or the common prefix of several keys.
   *
   * @param keys the number of keys
   */
  record Entry(ByteString key, boolean isFolder, long keys) {}

  /**
   * @param entries at most as many as requested
   * @param omittedKeys the number of keys after the last entry
   */
  record Listing(List<Entry> entries, long omittedKeys) {}

  /** @param revision 0 for the current one */
  KeyFolder(Client client, String separator, long revision) {
    this.client = client;
    this.separator =
        new String(separator.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    this.revision = revision;
  }

  long count(ByteString prefix) {
    return range(KeySpan.ofPrefix(prefix), 0).getCount();
  }

  Listing list(ByteString prefix, int limit) {
    KeySpan all = KeySpan.ofPrefix(prefix);
    List<Entry> entries = new ArrayList<>();
    ByteString next = all.key();
    int page = 1;
    while (true) {
      RangeResponse response = range(new KeySpan(next, all.end()), page);
      if (response.getKvsCount() == 0) {
        return new Listing(entries, 0);
      }
      // There may be many keys before the next folder, but each folder ends a page.
      page = Math.min(2 * page, PAGE_MAX);
      for (KeyValue found : response.getKvsList()) {
        if (entries.size() == limit) {
          return new Listing(entries, range(new KeySpan(next, all.end()), 0).getCount());
        }
        ByteString folder = folderOf(found.getKey(), prefix);
        if (!folder.isEmpty()) {
          KeySpan contents = KeySpan.ofPrefix(folder);
          entries.add(new Entry(folder, true, range(contents, 0).getCount()));
          next = contents.end();
          page = 1;
          break;
        }
        entries.add(new Entry(found.getKey(), false, 1));
        next = found.getKey().concat(KeySpan.ZERO);
      }
      if (next.equals(KeySpan.ZERO)) {
        return new Listing(entries, 0); // No key can follow the last folder.
      }
    }
  }

  /** Returns the folder directly below the prefix that contains a key; empty if the key is there itself. */
  private ByteString folderOf(ByteString key, ByteString prefix) {
    String text = key.toString(StandardCharsets.ISO_8859_1);
    // A separator at the start of a name belongs to the name: the first folder of /a/b is /a/.
    int name = prefix.size() + (text.startsWith(separator, prefix.size()) ? separator.length() : 0);
    int end = text.indexOf(separator, name);
    return end < 0 ? ByteString.EMPTY : key.substring(0, end + separator.length());
  }

  /** @param limit 0 to only count the keys */
  private RangeResponse range(KeySpan span, int limit) {
    RangeResponse response =
        client
            .store()
            .kv()
            .range(
                span.range()
                    .setRevision(revision)
                    .setLimit(limit)
                    .setCountOnly(limit == 0)
                    .setKeysOnly(true)
                    .build());
    revision = revision == 0 ? response.getHeader().getRevision() : revision;
    return response;
  }
}
