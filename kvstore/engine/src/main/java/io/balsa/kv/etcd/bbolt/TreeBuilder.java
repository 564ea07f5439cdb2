package io.balsa.kv.etcd.bbolt;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds a B+ tree from sorted entries, starting with the leaves. Holds only one unfinished page of each level. Not
 * thread-safe.
 */
final class TreeBuilder {
  private final PageWriter pages;

  /** The unfinished page of each level, from the leaves to the root. */
  private final List<TreePage> levels = new ArrayList<>(List.of(TreePage.leaf()));

  /** Assigns an id to a finished page, and writes it. */
  @FunctionalInterface
  interface PageWriter {
    long write(TreePage page);
  }

  TreeBuilder(PageWriter pages) {
    this.pages = pages;
  }

  /** @param flags 0, or {@link BboltFormat#BUCKET_FLAG} */
  void add(BboltEntry entry, int flags) {
    pageWithRoom(0, (long) entry.key().length + entry.value().bytes()).addEntry(entry, flags);
  }

  private TreePage pageWithRoom(int level, long contentBytes) {
    TreePage page = levels.get(level);
    if (page.hasRoomFor(contentBytes)) {
      return page;
    }
    levels.set(level, page.split());
    writeChild(level, page);
    return levels.get(level);
  }

  /** Writes a page and adds it to its parent, on the next level. */
  private void writeChild(int level, TreePage page) {
    if (level + 1 == levels.size()) {
      levels.add(TreePage.branch());
    }
    long id = pages.write(page);
    pageWithRoom(level + 1, page.firstKey().length).addChild(page.firstKey(), id);
  }

  /** Writes the unfinished pages. Returns the id of the root page. */
  long finish() {
    for (int level = 0; level < levels.size() - 1; level++) {
      writeChild(level, levels.get(level));
    }
    return pages.write(levels.get(levels.size() - 1));
  }
}
