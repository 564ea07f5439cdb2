#!/bin/sh
# Compiles the server and balsactl into one executable that needs no Java. ../build.sh calls this script if GraalVM is installed.
#
# build.sh NATIVE-IMAGE DISTRIBUTION EXECUTABLE [OPTION...]
#
#   NATIVE-IMAGE   the program native-image of GraalVM 25 or newer
#   DISTRIBUTION   directory with bin and lib, such as target/dist
#   OPTION         further options of native-image, such as -Ob for a quick build of slower code
#
# The compilation needs 4 GB of memory. What the program accesses by reflection or from C is listed in
# src/main/resources/META-INF/native-image.
set -eu

native_image=$1
distribution=$2
executable=$3
shift 3

classpath=
for jar in "$distribution"/lib/*.jar; do
  case $jar in
    *-osx-* | *-windows-* | *-linux-aarch_64.jar) ;;
    *) classpath=$classpath${classpath:+:}$jar ;;
  esac
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# GraalVM needs the C compiler in any case, as its linker.
if [ "$(uname -m)" = x86_64 ]; then
  "${CC:-gcc}" -O2 -fPIC -c -o "$work/crc32c.o" "$(dirname "$0")/crc32c.c"
  # By default, the executable would require AVX2 (x86-64-v3).
  set -- -march=compatibility -Dbalsa.native.crc32c=true "-H:NativeLinkerOption=$work/crc32c.o" "$@"
fi

# Netty uses sun.misc.Unsafe, which would print warnings if the compiler itself ran without the option for it. Without Netty's own
# settings, all classes of libraries are initialized when the program runs, as in a JVM. With access to java.nio, Netty allocates
# its buffers without clearing them, so that their unused parts occupy no memory.
"$native_image" -O3 --no-fallback --enable-native-access=ALL-UNNAMED --color=never \
  -J--sun-misc-unsafe-memory-access=allow \
  --add-opens java.base/java.nio=ALL-UNNAMED \
  --exclude-config 'netty-.*\.jar' 'META-INF/native-image/.*/native-image\.properties' \
  -cp "$classpath" "$@" -o "$executable" io.balsa.kv.executable.NativeMain
