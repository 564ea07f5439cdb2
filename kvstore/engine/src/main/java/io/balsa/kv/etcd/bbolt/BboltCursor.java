package io.balsa.kv.etcd.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.OptionalLong;

/** Iterates over the elements of a bucket in ascending order of their keys. Not thread-safe. */
public final class BboltCursor {
  /** The maximum depth of a tree. Even two billion pages with two elements each need only 31 levels. */
  private static final int DEPTH_MAX = 32;

  private final BboltFile file;
  private final PageReader pages;

  /** The nodes from the root to the current leaf. Nodes below {@link #depth} are reused. */
  private final List<BboltNode> path = new ArrayList<>();

  private int depth;

  /** The pages of this tree so far. A tree contains each page once, so a damaged reference can't cause a cycle. */
  private final BitSet visited = new BitSet();

  /** The last key so far, on a branch or on a leaf. The first key of a child isn't below the child's key on the branch. */
  private byte[] lastKey = new byte[0];

  private boolean isLastOnBranch = true;

  private BboltCursor(BboltFile file) {
    this.file = file;
    this.pages = new PageReader(file);
  }

  static BboltCursor ofPage(BboltFile file, long root) throws IOException {
    BboltCursor cursor = new BboltCursor(file);
    cursor.descend(root);
    return cursor;
  }

  /** Moves to the next element. Returns false at the end. Throws a {@link BboltException} if a page is damaged. */
  public boolean next() throws IOException {
    while (depth > 0) {
      BboltNode node = path.get(depth - 1);
      if (!node.next()) {
        depth--;
        continue;
      }
      checkOrder(node);
      if (node.isLeaf()) {
        return true;
      }
      descend(node.child());
    }
    return false;
  }

  /**
   * Returns the highest key, or no bytes if there is none. Reads one page per level. Must be called on a new cursor, which is
   * unusable afterwards.
   */
  public byte[] findLastKey() throws IOException {
    while (true) {
      BboltNode node = current();
      OptionalLong child = OptionalLong.empty();
      while (node.next()) {
        checkOrder(node);
        child = node.isLeaf() ? child : OptionalLong.of(node.child());
      }
      if (child.isEmpty()) {
        return lastKey;
      }
      descend(child.getAsLong());
    }
  }

  private void checkOrder(BboltNode node) throws BboltException {
    byte[] key = node.key();
    int order = Arrays.compareUnsigned(lastKey, key);
    if (order > 0 || (order == 0 && !isLastOnBranch)) {
      throw node.damaged("its keys aren't in ascending order");
    }
    lastKey = key;
    isLastOnBranch = !node.isLeaf();
  }

  private void descend(long page) throws IOException {
    BboltNode node = push();
    node.load(page);
    if (visited.get((int) page)) {
      throw node.damaged("several pages refer to it");
    }
    visited.set((int) page);
  }

  private BboltNode push() throws BboltException {
    if (depth == DEPTH_MAX) {
      throw current().damaged("the tree has too many levels");
    }
    if (depth == path.size()) {
      path.add(new BboltNode(file, pages));
    }
    return path.get(depth++);
  }

  private BboltNode current() {
    return path.get(depth - 1);
  }

  /** Returns a copy of the current key. */
  public byte[] key() {
    return lastKey;
  }

  /** Returns a view of the current value. It is valid until {@link #next} is called. */
  public ByteBuffer value() {
    return current().value();
  }

  /** Opens the bucket that the current element contains. */
  BboltCursor openBucket() throws IOException {
    BboltNode node = current();
    ByteBuffer header = value().slice().order(ByteOrder.LITTLE_ENDIAN);
    if (!node.isBucket() || header.remaining() < BboltFormat.BUCKET_HEADER_BYTES) {
      throw node.damaged("an element that should be a bucket isn't one");
    }
    long root = header.getLong(0);
    if (root != 0) {
      return ofPage(file, root);
    }
    byte[] page = new byte[header.remaining() - BboltFormat.BUCKET_HEADER_BYTES];
    header.position(BboltFormat.BUCKET_HEADER_BYTES).get(page);
    BboltCursor inline = new BboltCursor(file);
    inline.push().loadInline(node.page(), page);
    return inline;
  }

  /** Returns an exception for an invalid key or value. It names the page of the current element. */
  public BboltException damaged(String problem) {
    return current().damaged(problem);
  }
}
