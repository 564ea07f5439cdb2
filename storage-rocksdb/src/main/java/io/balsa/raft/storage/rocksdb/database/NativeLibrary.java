package io.balsa.raft.storage.rocksdb.database;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library, and deletes its unpacked copy at once. RocksDB would delete it only at an orderly exit, so each
 * killed process would leave one in the temporary directory. Thread-safe.
 */
public final class NativeLibrary {
  private static boolean isLoaded;

  private NativeLibrary() {}

  public static synchronized void load() {
    if (!isLoaded && System.getenv("ROCKSDB_SHAREDLIB_DIR") == null) {
      unpackAndLoad();
    }
    RocksDB.loadLibrary();
    isLoaded = true;
  }

  private static void unpackAndLoad() {
    try {
      File directory = Files.createTempDirectory("balsa-rocksdb").toFile();
      try {
        NativeLibraryLoader.getInstance().loadLibrary(directory.getPath());
      } finally {
        delete(directory);
      }
    } catch (IOException e) {
      // RocksDB may find its library without the temporary directory, or else reports the failure.
    }
  }

  /** Windows can't delete a library that is in use. */
  private static void delete(File directory) {
    File[] files = directory.listFiles();
    for (File file : files == null ? new File[0] : files) {
      var _ = file.delete();
    }
    var _ = directory.delete();
  }
}
