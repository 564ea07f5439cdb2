package io.balsa.kv.etcd.bbolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts buckets into the pages of a file, one entry at a time. Not thread-safe. */
final class PageEncoder implements AutoCloseable {
  private final PageOutput output;
  private final Iterator<BboltBucket> buckets;
  private final TreeBuilder bucketTree = new TreeBuilder(this::write);
  private long nextPage = FileHeader.PAGES;
  private @Nullable OpenBucket current;
  private boolean ended;

  private record OpenBucket(String name, BboltBucket.Entries entries, TreeBuilder tree) {}

  /** Receives the pages in the order of their ids. */
  @FunctionalInterface
  interface PageOutput {
    void write(long id, TreePage page);
  }

  /** @param buckets in ascending order of their names */
  PageEncoder(List<BboltBucket> buckets, PageOutput output) {
    this.buckets = buckets.iterator();
    this.output = output;
  }

  private long write(TreePage page) {
    long id = nextPage;
    nextPage += page.pageCount();
    output.write(id, page);
    return id;
  }

  /** Processes the next entry, which writes at most a few pages. Returns false at the end of the file. */
  boolean advance() {
    OpenBucket bucket = current;
    if (bucket != null) {
      addNextEntry(bucket);
    } else if (buckets.hasNext()) {
      BboltBucket next = buckets.next();
      current = new OpenBucket(next.name(), next.entries().get(), new TreeBuilder(this::write));
    } else if (!ended) {
      ended = true;
      var _ = bucketTree.finish();
    } else {
      return false;
    }
    return true;
  }

  private void addNextEntry(OpenBucket bucket) {
    BboltEntry entry = bucket.entries().next();
    if (entry != null) {
      bucket.tree().add(entry, 0);
      return;
    }
    close();
    byte[] header =
        ByteBuffer.allocate(BboltFormat.BUCKET_HEADER_BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putLong(bucket.tree().finish())
            .array();
    byte[] name = bucket.name().getBytes(StandardCharsets.UTF_8);
    bucketTree.add(BboltEntry.of(name, header), BboltFormat.BUCKET_FLAG);
  }

  /** Returns the number of pages so far, including the file's header. */
  long pageCount() {
    return nextPage;
  }

  /** Closes the entries of the current bucket. */
  @Override
  public void close() {
    OpenBucket bucket = current;
    current = null;
    if (bucket != null) {
      bucket.entries().close();
    }
  }
}
