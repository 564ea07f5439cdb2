#!/usr/bin/env bash
# OpenJDK 25.0.2: an AOT cache contains machine code for the processor on which it was created, and a JVM loads this code
# even if it must not use that processor's instructions.
#
# Expected: a cache needs only the same JDK, operating system and architecture, because JDK 25 caches no compiled methods.
# But -XX:AOTCacheOutput also stores the adapters between interpreted and compiled code, and the JVM doesn't compare
# processor features when it loads them. A cache that is built in CI and shipped in an image therefore depends on the
# build machine.
# -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching in the training run leaves the code out.
#
# Needs micromamba, and Linux on an x64 processor with AVX.
set -euo pipefail
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

grep -qw avx /proc/cpuinfo || { echo "this processor has no AVX" && exit 1; }
micromamba create --quiet --yes --root-prefix "$tmp/mamba" --prefix "$tmp/jdk" --channel conda-forge openjdk=25.0.2 >/dev/null
PATH=$tmp/jdk/bin:$PATH
java -version

echo 'public class Hello { public static void main(String[] args) { System.out.println("hello"); } }' >Hello.java
javac Hello.java
jar --create --file hello.jar Hello.class

# Creates a cache with the given options, and prints how much code a JVM without AVX loads from it.
code_loaded_without_avx() {
  java "$@" -XX:AOTCacheOutput=hello.aot -cp hello.jar Hello >/dev/null 2>&1
  java -XX:UseAVX=0 -XX:AOTMode=on -XX:AOTCache=hello.aot -Xlog:aot+codecache+init=info -cp hello.jar Hello |
    grep -o -e 'Loaded [0-9]* AOT code entries' -e 'AOT Code Cache is empty' || true
}

by_default=$(code_loaded_without_avx)
with_option=$(code_loaded_without_avx -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching)
echo "by default: $by_default"
echo "without adapters: $with_option"
if [[ $by_default == Loaded* && $with_option == *empty ]]; then
  echo "as described: a JVM without AVX loads code that was generated with AVX"
else
  echo "changed: see the values above"
  exit 1
fi
