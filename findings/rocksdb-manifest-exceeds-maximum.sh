#!/usr/bin/env bash
# RocksDB JNI 11.8.1: with setMaxManifestFileSize(64 KiB), the MANIFEST grows to several times that size.
#
# Expected: RocksDB starts a new MANIFEST when the current one reaches the maximum. But the option is only the lower
# bound of a limit that tunes itself: six times the size of a new MANIFEST, by max_manifest_space_amp_pct=500. The Java
# API has no setter for that option. A MANIFEST holds two keys of each file, so long keys make the difference large.
# Seen with 20 files and keys of 1,000 bytes: 265 KiB by default, and 65 KiB with that option set to 0.
set -euo pipefail
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

cat >pom.xml <<'EOF'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>11.8.1</version></dependency>
  </dependencies>
</project>
EOF
cat >Manifest.java <<'EOF'
import java.io.File;
import java.util.Arrays;
import java.util.Properties;
import org.rocksdb.*;

class Manifest {
  static final int MAXIMUM = 64 << 10;
  static final int FILES = 20;

  /** Replaces the files again and again, and returns the largest size of the MANIFEST. */
  static long largest(String directory, DBOptions database) throws RocksDBException {
    long largest = 0;
    try (var options = new Options(database, new ColumnFamilyOptions()).setCreateIfMissing(true)
            .setMaxManifestFileSize(MAXIMUM);
        var db = RocksDB.open(options, directory)) {
      for (int i = 0; i < 10 * FILES; i++) {
        byte[] key = new byte[1000];
        key[0] = (byte) (i % FILES);
        db.put(key, new byte[1]);
        db.compactRange(key, key);
        for (File file : new File(directory).listFiles((dir, name) -> name.startsWith("MANIFEST-"))) {
          largest = Math.max(largest, file.length());
        }
      }
    }
    System.out.printf("%s: up to %d KiB%n", directory, largest >> 10);
    return largest;
  }

  public static void main(String[] args) throws RocksDBException {
    RocksDB.loadLibrary();
    var untuned = new Properties();
    untuned.setProperty("max_manifest_space_amp_pct", "0");
    long byDefault = largest("default", new DBOptions());
    long withoutTuning = largest("without-tuning", DBOptions.getDBOptionsFromProps(untuned));
    boolean hasSetter = Arrays.stream(DBOptions.class.getMethods()).anyMatch(m -> m.getName().contains("ManifestSpace"));
    System.exit(byDefault > 3 * MAXIMUM && withoutTuning < 1.2 * MAXIMUM && !hasSetter ? 0 : 1);
  }
}
EOF
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
if java -cp 'lib/*' Manifest.java; then
  echo "as described: the maximum holds only without the tuning"
else
  echo "changed: see the sizes above"
  exit 1
fi
