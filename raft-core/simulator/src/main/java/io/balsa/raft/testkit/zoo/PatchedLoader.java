package io.balsa.raft.testkit.zoo;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/** Loads a second copy of the project's classes, some of them patched. */
final class PatchedLoader extends ClassLoader {
  private static final String PROJECT = "io.balsa.";

  /** The types that the original and the patched copy of the project share, including nested types. */
  private static final List<String> SHARED =
      List.of(SeedRunner.class.getName(), RunScope.class.getName());

  private final Map<String, byte[]> patched;

  PatchedLoader(Map<String, byte[]> patched) {
    super(PatchedLoader.class.getClassLoader());
    this.patched = patched;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith(PROJECT) || SHARED.stream().anyMatch(name::startsWith)) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    byte[] bytes = patched.containsKey(name) ? patched.get(name) : original(name);
    return defineClass(name, bytes, 0, bytes.length);
  }

  static byte[] original(String name) throws ClassNotFoundException {
    try (InputStream in =
        PatchedLoader.class
            .getClassLoader()
            .getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }
}
