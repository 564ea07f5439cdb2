package io.balsa.raft.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/** Reads the names with a prefix, page by page. Trusts the store neither to keep their order nor to make progress. For one thread. */
final class Listing {
  private final ObjectStore store;
  private final String prefix;
  private final String after;
  private final Set<String> tokens = new HashSet<>();
  private String token = "";
  private String last = "";
  private boolean hasEnded;

  Listing(ObjectStore store, String prefix, String after) {
    this.store = store;
    this.prefix = prefix;
    this.after = after;
  }

  /** Returns all names with the prefix, in whichever order the store lists them. */
  static NavigableSet<String> all(ObjectStore store, String prefix) throws IOException {
    Listing listing = new Listing(store, prefix, "");
    NavigableSet<String> names = new TreeSet<>();
    while (!listing.hasEnded) {
      names.addAll(listing.page());
    }
    return names;
  }

  /** Returns the next names in ascending order. Empty only at the end. */
  List<String> next() throws IOException {
    List<String> names = new ArrayList<>();
    while (names.isEmpty() && !hasEnded) {
      for (String name : page()) {
        if (name.compareTo(last) < 0) {
          throw new IOException(
              "the object store lists %s after %s, but an archive needs names in ascending order"
                  .formatted(name, last));
        } else if (!name.equals(last)) {
          names.add(name);
          last = name;
        }
      }
    }
    return names;
  }

  private List<String> page() throws IOException {
    ObjectStore.Page page = store.list(prefix, after, token);
    token = page.next();
    hasEnded = token.isEmpty();
    if (!hasEnded && !tokens.add(token)) {
      throw new IOException(
          "the object store repeats a page of the listing of "
              + prefix
              + ", which would never end");
    }
    return page.names().stream()
        .filter(name -> name.startsWith(prefix) && name.compareTo(after) > 0)
        .toList();
  }
}
