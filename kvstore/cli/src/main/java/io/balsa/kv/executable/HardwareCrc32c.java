package io.balsa.kv.executable;

import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.graalvm.nativeimage.PinnedObject;
import org.graalvm.nativeimage.c.function.CFunction;
import org.graalvm.word.PointerBase;
import org.graalvm.word.WordFactory;

/**
 * Makes {@link CRC32C} use the CPU's instruction in the native executable, as a JVM does. GraalVM replaces the two methods
 * of the JDK with these.
 */
@TargetClass(value = CRC32C.class, onlyWith = HardwareCrc32c.IsLinked.class)
@SuppressWarnings("UnusedMethod")
final class HardwareCrc32c {
  private HardwareCrc32c() {}

  /** Only the Maven profile {@code native} links the C function. The executables of applications that embed the store lack it. */
  static final class IsLinked implements BooleanSupplier {
    @Override
    public boolean getAsBoolean() {
      return Boolean.getBoolean("balsa.native.crc32c");
    }
  }

  @Substitute
  private static int updateBytes(int crc, byte[] bytes, int from, int to) {
    try (PinnedObject pinned = PinnedObject.create(bytes)) {
      return Function.update(crc, pinned.addressOfArrayElement(from), to - from);
    }
  }

  @Substitute
  private static int updateDirectByteBuffer(int crc, long address, int from, int to) {
    return Function.update(crc, WordFactory.pointer(address + from), to - from);
  }

  /** The function in {@code packaging/native/crc32c.c}. It never blocks, so the thread needn't leave the Java state. */
  static final class Function {
    private Function() {}

    @CFunction(value = "balsa_crc32c", transition = CFunction.Transition.NO_TRANSITION)
    static native int update(int crc, PointerBase bytes, int count);
  }
}
