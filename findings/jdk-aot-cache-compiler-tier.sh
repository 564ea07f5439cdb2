#!/usr/bin/env bash
# OpenJDK 25.0.2: if an AOT cache is trained with -XX:TieredStopAtLevel=1, a JVM that has both compilers never optimizes the
# methods that were hot in the training run.
#
# Expected: the cache contains classes and profiles, so the worst that a training run without profiles can do is not to help.
# But the JVM repeats each method's tier, and tier 1 has no counters with which it could leave it. Builds often use C1 alone.
# -XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining uses only the classes of such a cache.
#
# Output seen: "highest tier without a cache: 4, with it: 1, without the replay: 4". Needs micromamba.
set -euo pipefail
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

micromamba create --quiet --yes --root-prefix "$tmp/mamba" --prefix "$tmp/jdk" --channel conda-forge openjdk=25.0.2 >/dev/null
PATH=$tmp/jdk/bin:$PATH
java -version

cat >Hot.java <<'JAVA'
public class Hot {
  static long step(long n) { return n % 2 == 0 ? n / 2 : 3 * n + 1; }

  public static void main(String[] args) {
    long sum = 0;
    for (int i = 0; i < 20_000_000; i++) sum += step(i);
    System.out.println(sum);
  }
}
JAVA
javac Hot.java
jar --create --file hot.jar Hot.class
java -Xbatch -XX:TieredStopAtLevel=1 -XX:AOTCacheOutput=hot.aot -cp hot.jar Hot >/dev/null 2>&1

highest_tier() {
  java -Xbatch -XX:+PrintCompilation "$@" -cp hot.jar Hot | sed -n 's/.* \([1-4]\)  *Hot::.*/\1/p' | sort | tail -n 1
}

without=$(highest_tier)
with=$(highest_tier -XX:AOTCache=hot.aot)
unreplayed=$(highest_tier -XX:AOTCache=hot.aot -XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining)
echo "highest tier without a cache: $without, with it: $with, without the replay: $unreplayed"
[[ $without$with$unreplayed == 414 ]] || { echo "changed: see the values above" && exit 1; }
