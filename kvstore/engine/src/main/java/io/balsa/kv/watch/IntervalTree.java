package io.balsa.kv.watch;

import io.balsa.raft.model.Bytes;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A map from half-open key ranges to sets of values, queried by key. Adding a value, removing a value and finding a
 * match take logarithmic time in the number of distinct ranges. Not thread-safe.
 */
final class IntervalTree<V> {
  /*
   * A treap ordered by (from, to). Each node stores the highest end in its subtree. A search skips
   * a subtree if every range in it ends at or before the key. It also skips a right subtree if
   * every range in it starts after the key. Example:
   *
   *              [c, g) maxEnd z
   *             /               \
   *     [a, d) maxEnd d     [d, z) maxEnd z
   *
   * A search for the key f skips the left node, whose range ends at d, and returns the values of
   * the other two nodes.
   *
   * The priorities come from a random number generator with a fixed seed, so the shape of the tree
   * is deterministic.
   */
  private static final class Node<V> {
    final Bytes from;
    final @Nullable Bytes to;
    final long priority;
    final Set<V> values = new LinkedHashSet<>();
    @Nullable Node<V> left;
    @Nullable Node<V> right;

    /** The highest {@code to} in this subtree; null if the subtree contains a range without an end. */
    @Nullable Bytes maxEnd;

    Node(Bytes from, @Nullable Bytes to, long priority) {
      this.from = from;
      this.to = to;
      this.priority = priority;
      this.maxEnd = to;
    }

    void updateMaxEnd() {
      maxEnd = to;
      if (left != null && compareEnds(left.maxEnd, maxEnd) > 0) {
        maxEnd = left.maxEnd;
      }
      if (right != null && compareEnds(right.maxEnd, maxEnd) > 0) {
        maxEnd = right.maxEnd;
      }
    }
  }

  private final SplittableRandom priorities = new SplittableRandom(1);
  private @Nullable Node<V> root;

  /** Adds a value to the range [from, to). The range has no end if {@code to} is null. */
  void add(Bytes from, @Nullable Bytes to, V value) {
    root = insert(root, from, to, value);
  }

  /** Removes a value from [from, to), if present. */
  void remove(Bytes from, @Nullable Bytes to, V value) {
    root = delete(root, from, to, value);
  }

  /** Calls the consumer with each value whose range contains the key. */
  void forEachContaining(Bytes key, Consumer<V> consumer) {
    search(root, key, consumer);
  }

  boolean isEmpty() {
    return root == null;
  }

  private Node<V> insert(@Nullable Node<V> node, Bytes from, @Nullable Bytes to, V value) {
    if (node == null) {
      Node<V> created = new Node<>(from, to, priorities.nextLong());
      created.values.add(value);
      return created;
    }
    int order = compare(from, to, node);
    if (order == 0) {
      node.values.add(value);
      return node;
    }
    if (order < 0) {
      node.left = insert(node.left, from, to, value);
      node.updateMaxEnd();
      return node.left.priority > node.priority ? rotateRight(node, node.left) : node;
    }
    node.right = insert(node.right, from, to, value);
    node.updateMaxEnd();
    return node.right.priority > node.priority ? rotateLeft(node, node.right) : node;
  }

  private @Nullable Node<V> delete(
      @Nullable Node<V> node, Bytes from, @Nullable Bytes to, V value) {
    if (node == null) {
      return null;
    }
    int order = compare(from, to, node);
    if (order == 0) {
      node.values.remove(value);
      return node.values.isEmpty() ? merge(node.left, node.right) : node;
    }
    if (order < 0) {
      node.left = delete(node.left, from, to, value);
    } else {
      node.right = delete(node.right, from, to, value);
    }
    node.updateMaxEnd();
    return node;
  }

  private static <V> @Nullable Node<V> merge(@Nullable Node<V> low, @Nullable Node<V> high) {
    if (low == null) {
      return high;
    }
    if (high == null) {
      return low;
    }
    if (low.priority > high.priority) {
      low.right = merge(low.right, high);
      low.updateMaxEnd();
      return low;
    }
    high.left = merge(low, high.left);
    high.updateMaxEnd();
    return high;
  }

  private static <V> Node<V> rotateRight(Node<V> node, Node<V> left) {
    node.left = left.right;
    left.right = node;
    node.updateMaxEnd();
    left.updateMaxEnd();
    return left;
  }

  private static <V> Node<V> rotateLeft(Node<V> node, Node<V> right) {
    node.right = right.left;
    right.left = node;
    node.updateMaxEnd();
    right.updateMaxEnd();
    return right;
  }

  private static <V> void search(@Nullable Node<V> node, Bytes key, Consumer<V> consumer) {
    if (node == null || endsAtOrBefore(node.maxEnd, key)) {
      return;
    }
    search(node.left, key, consumer);
    if (node.from.compareTo(key) > 0) {
      return;
    }
    if (!endsAtOrBefore(node.to, key)) {
      node.values.forEach(consumer);
    }
    search(node.right, key, consumer);
  }

  private static boolean endsAtOrBefore(@Nullable Bytes to, Bytes key) {
    return to != null && to.compareTo(key) <= 0;
  }

  private static <V> int compare(Bytes from, @Nullable Bytes to, Node<V> node) {
    int order = from.compareTo(node.from);
    return order != 0 ? order : compareEnds(to, node.to);
  }

  private static int compareEnds(@Nullable Bytes a, @Nullable Bytes b) {
    if (a == null || b == null) {
      return a == b ? 0 : a == null ? 1 : -1;
    }
    return a.compareTo(b);
  }
}
