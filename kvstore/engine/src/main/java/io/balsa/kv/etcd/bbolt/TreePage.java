package io.balsa.kv.etcd.bbolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** An unfinished branch or leaf page. Not thread-safe. */
final class TreePage {
  /**
   * The number of children that a branch page accepts regardless of their size. {@link #split} takes one away, and a page with a
   * single child would crash bbolt when it later merges pages.
   */
  private static final int CHILDREN_MIN = 3;

  /**
   * The number of entries that a leaf accepts even if they exceed a page, as in files that bbolt writes. Two oversized values
   * waste less space together.
   */
  private static final int ENTRIES_MIN = 2;

  /**
   * The maximum size of a leaf with several entries. Larger values get a leaf each, because a page is encoded in memory as a
   * whole.
   */
  private static final int PAIR_BYTES_MAX = 256 << 10;

  private final boolean isLeaf;
  private final List<Element> elements = new ArrayList<>();
  private long bytes = BboltFormat.PAGE_HEADER_BYTES;

  /**
   * An element of a page.
   *
   * @param flags 0, or {@link BboltFormat#BUCKET_FLAG}
   * @param child the page id of the child; 0 on a leaf page
   */
  private record Element(byte[] key, BboltEntry.Value value, int flags, long child) {
    private static final BboltEntry.Value NO_VALUE =
        BboltEntry.of(new byte[0], new byte[0]).value();

    long bytes() {
      return (long) BboltFormat.ELEMENT_BYTES + key.length + value.bytes();
    }
  }

  private TreePage(boolean isLeaf) {
    this.isLeaf = isLeaf;
  }

  static TreePage leaf() {
    return new TreePage(true);
  }

  static TreePage branch() {
    return new TreePage(false);
  }

  void addEntry(BboltEntry entry, int flags) {
    add(new Element(entry.key(), entry.value(), flags, 0));
  }

  void addChild(byte[] firstKey, long child) {
    add(new Element(firstKey, Element.NO_VALUE, 0, child));
  }

  private void add(Element element) {
    elements.add(element);
    bytes += element.bytes();
  }

  /** Returns whether an element with a key and value of this size still belongs on this page. */
  boolean hasRoomFor(long contentBytes) {
    if (isLeaf && bytes + contentBytes > PAIR_BYTES_MAX) {
      return elements.isEmpty();
    }
    return elements.size() < (isLeaf ? ENTRIES_MIN : CHILDREN_MIN)
        || bytes + BboltFormat.ELEMENT_BYTES + contentBytes <= BboltFormat.PAGE_BYTES;
  }

  /**
   * Returns the page that follows this full page. A branch page hands its last child over, so that the new page has two
   * children as soon as one is added.
   */
  TreePage split() {
    TreePage next = new TreePage(isLeaf);
    if (!isLeaf) {
      Element last = elements.remove(elements.size() - 1);
      bytes -= last.bytes();
      next.add(last);
    }
    return next;
  }

  byte[] firstKey() {
    return elements.get(0).key();
  }

  /** Returns the number of pages in the file that this page occupies. */
  long pageCount() {
    return (bytes + BboltFormat.PAGE_BYTES - 1) / BboltFormat.PAGE_BYTES;
  }

  byte[] encode(long id) {
    ByteBuffer out =
        ByteBuffer.allocate(Math.toIntExact(pageCount() * BboltFormat.PAGE_BYTES))
            .order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(id);
    out.putShort((short) (isLeaf ? BboltFormat.LEAF_PAGE : BboltFormat.BRANCH_PAGE));
    out.putShort((short) elements.size());
    out.putInt((int) (pageCount() - 1));
    int content = BboltFormat.PAGE_HEADER_BYTES + elements.size() * BboltFormat.ELEMENT_BYTES;
    for (Element element : elements) {
      int fromElement = content - out.position();
      if (isLeaf) {
        out.putInt(element.flags()).putInt(fromElement);
        out.putInt(element.key().length).putInt(element.value().bytes());
      } else {
        out.putInt(fromElement).putInt(element.key().length).putLong(element.child());
      }
      content += element.key().length + element.value().bytes();
    }
    for (Element element : elements) {
      out.put(element.key());
      element.value().writeTo(out);
    }
    return out.array();
  }
}
