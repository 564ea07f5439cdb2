package io.balsa.kv.etcd.bbolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** The first pages of a file: two meta pages and an empty free list. */
final class FileHeader {
  static final int PAGES = 3;
  private static final int FREE_LIST = 2;

  private FileHeader() {}

  /** @param pageCount the number of pages in the file; the last one is the root page */
  static byte[] encode(long pageCount) {
    ByteBuffer out =
        ByteBuffer.allocate(PAGES * BboltFormat.PAGE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int page = 0; page < FREE_LIST; page++) {
      out.position(page * BboltFormat.PAGE_BYTES);
      putPageHeader(out, page, BboltFormat.META_PAGE);
      int start = out.position();
      out.putInt(BboltFormat.MAGIC).putInt(BboltFormat.VERSION);
      out.putInt(BboltFormat.PAGE_BYTES).putInt(0);
      out.putLong(pageCount - 1).putLong(0);
      out.putLong(FREE_LIST).putLong(pageCount);
      out.putLong(
          page); // The transaction id; bbolt stores a transaction's meta on the page "id modulo 2".
      out.putLong(BboltFormat.checksum(out.array(), start, BboltFormat.META_CHECKSUM_AT));
    }
    out.position(FREE_LIST * BboltFormat.PAGE_BYTES);
    putPageHeader(out, FREE_LIST, BboltFormat.FREE_LIST_PAGE);
    return out.array();
  }

  private static void putPageHeader(ByteBuffer out, int id, int type) {
    out.putLong(id).putShort((short) type).putShort((short) 0).putInt(0);
  }
}
