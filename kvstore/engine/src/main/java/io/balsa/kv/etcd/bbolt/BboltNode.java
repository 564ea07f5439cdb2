package io.balsa.kv.etcd.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A branch or leaf page in memory, with a position on one of its elements. Not thread-safe. */
final class BboltNode {
  /**
   * The maximum size of a page with its overflow pages. bbolt puts at most a few large elements on one page, so this is
   * enough for values of 64 MiB.
   */
  private static final int NODE_BYTES_MAX = 256 << 20;

  private static final int KEY_SIZE_IN_BRANCH_AT = 4;
  private static final int CHILD_AT = 8;
  private static final int POS_IN_LEAF_AT = 4;
  private static final int KEY_SIZE_IN_LEAF_AT = 8;
  private static final int VALUE_SIZE_AT = 12;

  private final BboltFile file;
  private final PageReader pages;

  /** The page that contains the node. An inline bucket is a node within another node's page. */
  private long page;

  private ByteBuffer in = ByteBuffer.allocate(0);
  private boolean isLeaf;
  private int count;
  private int index;

  // The current element, whose bounds have been checked.
  private int keyAt;
  private int keyBytes;
  private int valueBytes;

  BboltNode(BboltFile file, PageReader pages) {
    this.file = file;
    this.pages = pages;
  }

  /** Reads a page, and moves before its first element. */
  void load(long id) throws IOException {
    page = id;
    if (!file.contains(id, 0)) {
      throw damaged("it is outside of the file, but another page refers to it");
    }
    in = pages.read(id * file.pageBytes(), file.pageBytes());
    if (in.getLong(0) != id) {
      throw damaged("its header has the id " + Long.toUnsignedString(in.getLong(0)));
    }
    long overflow = Integer.toUnsignedLong(in.getInt(BboltFormat.OVERFLOW_AT));
    long total = (1 + overflow) * file.pageBytes();
    if (!file.contains(id, overflow) || total > NODE_BYTES_MAX) {
      throw damaged("it claims to have " + overflow + " overflow pages");
    }
    if (overflow > 0) {
      in = pages.read(id * file.pageBytes(), (int) total);
    }
    readHeader();
    if (!isLeaf) {
      // Copy a branch page, because the reader reuses its buffer for the children.
      in = ByteBuffer.allocate(in.capacity()).put(in).flip().order(ByteOrder.LITTLE_ENDIAN);
    }
  }

  /** Uses a copy of the page that an inline bucket consists of. */
  void loadInline(long containingPage, byte[] content) throws BboltException {
    page = containingPage;
    in = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    if (content.length < BboltFormat.PAGE_HEADER_BYTES) {
      throw damaged("an inline bucket has only " + content.length + " bytes");
    }
    readHeader();
  }

  private void readHeader() throws BboltException {
    int flags = Short.toUnsignedInt(in.getShort(BboltFormat.FLAGS_AT));
    isLeaf = flags == BboltFormat.LEAF_PAGE;
    if (!isLeaf && flags != BboltFormat.BRANCH_PAGE) {
      throw damaged("its type is 0x%x, but it should be a branch or a leaf".formatted(flags));
    }
    count = Short.toUnsignedInt(in.getShort(BboltFormat.COUNT_AT));
    if (elementAt(count) > in.capacity()) {
      throw damaged("it claims to have " + count + " elements");
    }
    index = -1;
  }

  private static long elementAt(int index) {
    return BboltFormat.PAGE_HEADER_BYTES + (long) index * BboltFormat.ELEMENT_BYTES;
  }

  /** Moves to the next element and checks its bounds. Returns false if there is none. */
  boolean next() throws BboltException {
    if (index + 1 >= count) {
      return false;
    }
    index++;
    int at = (int) elementAt(index);
    long pos = unsigned(at + (isLeaf ? POS_IN_LEAF_AT : 0));
    long keySize = unsigned(at + (isLeaf ? KEY_SIZE_IN_LEAF_AT : KEY_SIZE_IN_BRANCH_AT));
    long valueSize = isLeaf ? unsigned(at + VALUE_SIZE_AT) : 0;
    if (at + pos < elementAt(count) || at + pos + keySize + valueSize > in.capacity()) {
      throw damaged("the content of element " + index + " is outside of the page");
    }
    keyAt = (int) (at + pos);
    keyBytes = (int) keySize;
    valueBytes = (int) valueSize;
    return true;
  }

  private long unsigned(int at) {
    return Integer.toUnsignedLong(in.getInt(at));
  }

  boolean isLeaf() {
    return isLeaf;
  }

  /** The page to which the current element of a branch refers. */
  long child() {
    return in.getLong((int) elementAt(index) + CHILD_AT);
  }

  boolean isBucket() {
    return (in.getInt((int) elementAt(index)) & BboltFormat.BUCKET_FLAG) != 0;
  }

  byte[] key() {
    byte[] key = new byte[keyBytes];
    in.get(keyAt, key);
    return key;
  }

  /** Returns a view of the current value. It is valid until the reader reads another page. */
  ByteBuffer value() {
    return in.slice(keyAt + keyBytes, valueBytes);
  }

  long page() {
    return page;
  }

  BboltException damaged(String problem) {
    return file.damaged(page, problem);
  }
}
