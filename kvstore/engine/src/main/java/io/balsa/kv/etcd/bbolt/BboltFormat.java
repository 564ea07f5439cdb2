package io.balsa.kv.etcd.bbolt;

/** The layout of the pages in a bbolt file. Stateless and thread-safe. */
public final class BboltFormat {
  /*
   * A file is an array of pages. All numbers are little-endian.
   *
   *   page 0, page 1    meta pages; the valid one with the higher transaction id is current
   *   other pages       nodes of B+ trees (branch, leaf), the list of free pages, or free
   *
   *   every page        | id (8) | flags (2) | count (2) | overflow (4) | content ...
   *   meta page         | magic (4) | version (4) | page size (4) | flags (4) | root page (8) | root sequence (8)
   *                     | free list (8) | pages in the file (8) | transaction id (8) | checksum (8)
   *   branch page       count elements  | pos (4) | key size (4) | child page (8)                 then the keys
   *   leaf page         count elements  | flags (4) | pos (4) | key size (4) | value size (4)     then keys and values
   *   free list         count page ids (8 each)
   *
   * "overflow" is the number of further pages that a large page occupies. "pos" is the distance from the start of the
   * element to its key; the value follows the key. A branch element's key is the first key of its child.
   *
   * The root page is the tree of buckets. A bucket is a leaf element with BUCKET_FLAG. Its value is the page id of the
   * bucket's own tree (8) and a sequence number (8). If the page id is 0, the bucket is small and its only page, with
   * id 0, follows in the value.
   */

  public static final int MAGIC = 0xED0CDAED;
  public static final int VERSION = 2;

  /** The page size of the files that Balsa writes. bbolt uses the page size of the operating system, up to 64 KiB. */
  public static final int PAGE_BYTES = 4096;

  public static final int PAGE_HEADER_BYTES = 16;
  public static final int FLAGS_AT = 8;
  public static final int COUNT_AT = 10;
  public static final int OVERFLOW_AT = 12;

  public static final int BRANCH_PAGE = 0x01;
  public static final int LEAF_PAGE = 0x02;
  public static final int META_PAGE = 0x04;
  public static final int FREE_LIST_PAGE = 0x10;

  /** The size of an element on a branch or leaf page, without its key and value. */
  public static final int ELEMENT_BYTES = 16;

  /** The flag of a leaf element that contains a bucket. */
  public static final int BUCKET_FLAG = 0x01;

  /** The size of a bucket's root page id and sequence number. */
  public static final int BUCKET_HEADER_BYTES = 16;

  /** The size of a meta page's content, including the checksum. */
  public static final int META_BYTES = 64;

  /** The offset of the checksum in a meta page's content. The checksum covers all bytes before it. */
  public static final int META_CHECKSUM_AT = 56;

  private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private BboltFormat() {}

  /** Returns the 64-bit FNV-1a hash of the bytes, which is the checksum of a meta page. */
  public static long checksum(byte[] bytes, int from, int count) {
    long hash = FNV_OFFSET_BASIS;
    for (int i = from; i < from + count; i++) {
      hash = (hash ^ (bytes[i] & 0xff)) * FNV_PRIME;
    }
    return hash;
  }
}
