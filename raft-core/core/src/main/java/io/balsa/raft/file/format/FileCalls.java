package io.balsa.raft.file.format;

import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Path;

/** Calls the file system, and reports a failure as a {@link StorageException}: "can't VERB PATH: CAUSE". Stateless. */
public final class FileCalls {
  private FileCalls() {}

  /** A call with a result. */
  public interface Call<T> {
    T call() throws IOException;
  }

  /** A call without a result. */
  public interface Action {
    void run() throws IOException;
  }

  public static <T> T call(String verb, Path path, Call<T> call) {
    try {
      return call.call();
    } catch (IOException e) {
      throw failure(verb, path, e);
    }
  }

  public static void run(String verb, Path path, Action action) {
    try {
      action.run();
    } catch (IOException e) {
      throw failure(verb, path, e);
    }
  }

  private static StorageException failure(String verb, Path path, IOException cause) {
    return new StorageException("can't " + verb + " " + path + ": " + cause, cause);
  }
}
