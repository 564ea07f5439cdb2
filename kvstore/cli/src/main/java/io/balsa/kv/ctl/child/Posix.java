package io.balsa.kv.ctl.child;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import com.google.common.base.Throwables;
import io.balsa.kv.ctl.output.ByteText;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Starts processes with the C library. {@link ProcessBuilder} would close the caller's open files, replace bytes that aren't valid
 * text, and report a death by SIGKILL like the exit code 137. The constants are the same on Linux and macOS. Thread-safe.
 */
final class Posix {
  private static final int SPAWN_SETSIGMASK = 0x08;
  private static final int O_RDONLY = 0;
  private static final int ENOENT = 2;
  private static final int EINTR = 4;
  private static final int E2BIG = 7;
  private static final int ENOEXEC = 8;
  private static final int EACCES = 13;

  /** Room for any of the library's opaque structures. The largest has 336 bytes in glibc and musl. */
  private static final int STRUCTURE_BYTES = 1024;

  private static final Map<String, MethodHandle> FUNCTIONS = new ConcurrentHashMap<>();

  private final Arena arena;
  private final MemorySegment callState;

  private Posix(Arena arena) {
    this.arena = arena;
    this.callState = arena.allocate(Linker.Option.captureStateLayout());
  }

  /** Starts a program from the PATH with /dev/null as its input, and returns the id of its process. */
  static int spawn(List<String> command, List<String> variables, List<Integer> descriptorsToClose)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      return new Posix(arena).start(command, variables, descriptorsToClose);
    }
  }

  /** Waits until a child process has ended, and returns its status in the format of wait(2). */
  static int await(int process) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      Posix library = new Posix(arena);
      MemorySegment status = arena.allocate(JAVA_INT);
      while (library.call("waitpid", process, status, 0) < 0) {
        if (library.errno() != EINTR) {
          throw new IOException("the program's exit code is unknown: error " + library.errno());
        }
      }
      return status.get(JAVA_INT, 0);
    }
  }

  private int start(List<String> command, List<String> variables, List<Integer> descriptorsToClose)
      throws IOException {
    String name = command.getFirst();
    MemorySegment actions = structure();
    MemorySegment attributes = structure();
    check(name, call("posix_spawn_file_actions_init", actions));
    try {
      check(name, call("posix_spawnattr_init", attributes));
      // The JVM blocks SIGQUIT in its threads. A structure of zeros is the empty set of signals.
      check(name, call("posix_spawnattr_setsigmask", attributes, structure()));
      check(name, call("posix_spawnattr_setflags", attributes, SPAWN_SETSIGMASK));
      check(
          name,
          call("posix_spawn_file_actions_addopen", actions, 0, text("/dev/null"), O_RDONLY, 0));
      for (int descriptor : descriptorsToClose) {
        check(name, call("posix_spawn_file_actions_addclose", actions, descriptor));
      }
      MemorySegment process = arena.allocate(JAVA_INT);
      check(
          name,
          call(
              "posix_spawnp",
              process,
              text(name),
              actions,
              attributes,
              texts(command),
              texts(variables)));
      return process.get(JAVA_INT, 0);
    } finally {
      var _ = call("posix_spawn_file_actions_destroy", actions);
      var _ = call("posix_spawnattr_destroy", attributes);
    }
  }

  private static void check(String program, int error) throws IOException {
    if (error != 0) {
      String reason =
          switch (error) {
            case ENOENT -> "no such file, also in the PATH";
            case E2BIG -> "the arguments or variables are too long";
            case ENOEXEC -> "unknown format; a script must begin with #!";
            case EACCES -> "permission denied";
            default -> "error " + error;
          };
      throw new IOException("can't run " + program + ": " + reason);
    }
  }

  private MemorySegment structure() {
    return arena.allocate(STRUCTURE_BYTES, Long.BYTES);
  }

  private MemorySegment text(String text) throws IOException {
    if (text.indexOf(0) >= 0) {
      throw new IOException("a program's arguments and variables can't contain a zero byte");
    }
    return arena.allocateFrom(JAVA_BYTE, ByteText.encode(text + '\0').toByteArray());
  }

  /** Returns an array of strings that ends with a null pointer. */
  private MemorySegment texts(List<String> texts) throws IOException {
    MemorySegment array = arena.allocate(ADDRESS, texts.size() + 1L);
    for (int i = 0; i < texts.size(); i++) {
      array.setAtIndex(ADDRESS, i, text(texts.get(i)));
    }
    return array;
  }

  private int errno() {
    return callState.get(
        JAVA_INT,
        Linker.Option.captureStateLayout()
            .byteOffset(MemoryLayout.PathElement.groupElement("errno")));
  }

  /** Calls a function that returns an int. Each argument is an int or a pointer. */
  private int call(String function, Object... arguments) {
    List<Object> all = new ArrayList<>(List.of(callState));
    all.addAll(Arrays.asList(arguments));
    try {
      return (int)
          FUNCTIONS
              .computeIfAbsent(function, name -> link(name, arguments))
              .invokeWithArguments(all);
    } catch (Throwable e) {
      Throwables.throwIfUnchecked(e);
      throw new IllegalStateException("can't call " + function, e);
    }
  }

  @SuppressWarnings("restricted") // The launcher permits native access.
  private static MethodHandle link(String function, Object[] arguments) {
    MemoryLayout[] layouts =
        Stream.of(arguments)
            .map(argument -> argument instanceof Integer ? JAVA_INT : ADDRESS)
            .toArray(MemoryLayout[]::new);
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(function),
        FunctionDescriptor.of(JAVA_INT, layouts),
        Linker.Option.captureCallState("errno"));
  }
}
