package io.balsa.kv.executable;

import org.graalvm.nativeimage.c.function.CFunction;
import org.graalvm.word.PointerBase;
import org.graalvm.word.UnsignedWord;

/** Functions of the C library. Only the native executable can call them. */
final class LibC {
  /** Removes pages from the process. The next access to a page of a file reads it again, usually from the page cache. */
  static final int MADV_DONTNEED = 4;

  private LibC() {}

  @CFunction("madvise")
  static native int madvise(PointerBase address, UnsignedWord length, int advice);
}
