#!/bin/sh
# Builds the packages of the server in target/packages from the distribution in target/dist. Run it with ./mvnw -Ppackages package.
#
#   balsa-VERSION-linux-PLATFORM.tar.gz      contains a Java runtime; PLATFORM is x64 or arm64
#   balsa-VERSION-linux-no-runtime.tar.gz    for both platforms; needs an installed Java, version 25 or newer
#   balsa_VERSION_ARCHITECTURE.deb           for Debian and Ubuntu; built if dpkg-deb is installed
#   balsa-etcd_VERSION_all.deb               adds the names etcd, etcdctl and etcdutl to it
#   balsa-VERSION-linux-PLATFORM-image.tar   container image; built if mmdebstrap, umoci and jq are installed
#
#   RUNTIME_JDK        JDK whose runtime the packages contain, version 25 or newer; default: the first such JDK in JAVA_HOME, on the
#                      PATH and in /usr/lib/jvm
#   CROSS_JDK          JDK of the same major version for the other platform, with its folder jmods. If it is set, the packages of that
#                      platform are built too, without AOT caches. Its image needs qemu-user-static
#   SKIP_IMAGE         if not empty, the container image isn't built
set -eu

version=$1
module=$(cd "$(dirname "$0")/.." && pwd)
packaging=$module/packaging
packages=$module/target/packages
work=$packages/staging
portable=$work/balsa-$version-linux
. "$packaging/platform.sh"
# All files have the same time, so that the same sources give the same packages.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$module" log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH LC_ALL=C
umask 022

fail() {
  echo "packages: $1" >&2
  exit 1
}

is_installed() {
  for tool in "$@"; do
    command -v "$tool" >/dev/null || return 1
  done
}

find_jdk() {
  for jdk in ${RUNTIME_JDK:+"$RUNTIME_JDK"} ${JAVA_HOME:+"$JAVA_HOME"} \
    "$(dirname "$(dirname "$(readlink -f "$(command -v java || echo /)")")")" /usr/lib/jvm/*; do
    major=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$jdk/release" 2>/dev/null || true)
    if [ -x "$jdk/bin/jlink" ] && [ "${major:-0}" -ge 25 ]; then
      return
    fi
    [ -z "${RUNTIME_JDK:-}" ] || fail "RUNTIME_JDK is $RUNTIME_JDK, which isn't a JDK of version 25 or newer"
  done
  fail "the packages need a JDK of version 25 or newer for their Java runtime: install one, or set RUNTIME_JDK"
}

check_cross_jdk() {
  use_platform_of "$CROSS_JDK"
  is_foreign || fail "CROSS_JDK is $CROSS_JDK, which is for this machine's processor: set RUNTIME_JDK instead"
  grep -qs "^JAVA_VERSION=\"${major}[.\"]" "$CROSS_JDK/release" && [ -d "$CROSS_JDK/jmods" ] ||
    fail "CROSS_JDK is $CROSS_JDK, but must be a JDK $major with the folder jmods, which some vendors offer as a separate download"
  [ -n "${SKIP_IMAGE:-}" ] || is_installed "qemu-$machine-static" ||
    fail "the image for $platform needs qemu-$machine-static: install it, or set SKIP_IMAGE"
}

set_times() {
  find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
}

# Maven has collected the licenses of the libraries, with an empty folder for each jar that contains none.
copy_licenses() {
  cp "$module/../LICENSE" "$module/../raft-core/bom/NOTICE" "$home/"
  cp -R "$packaging/target/licenses" "$home/"
  cp "$module/server/src/main/resources/io/balsa/kv/http/console/web/lit/LICENSE" "$home/licenses/lit-html.txt"
  find "$home/licenses" -type d -empty -delete
}

# Moves the native libraries of the supported platforms out of the jar that is unpacked in the current directory.
take_native_libraries() {
  for each in $platforms; do
    use_platform "$each"
    mkdir -p "$home/lib/native/$machine"
    find . \( -name "librocksdbjni-$rocksdb_arch.so" -o -path "./linux/$java_arch/*.so" -o -name "libnetty_*_$netty_arch.so" \) \
      -exec mv {} "$home/lib/native/$machine/" \;
  done
}

# split_jar JAR: copies its native libraries and, if it has classes, the jar without any native library.
split_jar() {
  mkdir "$work/jar"
  (
    cd "$work/jar"
    "$jdk/bin/jar" xf "$1"
    take_native_libraries
    find . \( -name '*.so' -o -name '*.dll' -o -name '*.jnilib' -o -name '*.dylib' -o -name module-info.class \) -delete
    [ -n "$(find . -name '*.class')" ] || exit 0
    "$jdk/bin/jar" --create --file="$home/lib/$(basename "$1")" --no-manifest \
      --date="$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y-%m-%dT%H:%M:%SZ)" .
  )
  rm -r "$work/jar"
}

# Copies the distribution, but only the native libraries of the supported platforms. They are stored as files, because a member would
# otherwise unpack them at each start.
copy_distribution() {
  home=$portable
  mkdir -p "$home/lib"
  cp -R "$module/target/dist/bin" "$packaging/README.txt" "$home/"
  cp "$module/target/dist/lib/commit" "$home/lib/"
  for jar in "$module"/target/dist/lib/*.jar; do
    case $jar in
      *-osx-* | *-windows-*) ;;
      */netty-*-linux-*.jar | */rocksdbjni-*.jar | */zstd-jni-*.jar) split_jar "$jar" ;;
      *) cp "$jar" "$home/lib/" ;;
    esac
  done
  mkdir "$home/etcd-bin"
  ln -s ../bin/balsa "$home/etcd-bin/etcd"
  ln -s ../bin/balsactl "$home/etcd-bin/etcdctl"
  ln -s ../bin/balsactl "$home/etcd-bin/etcdutl"
  copy_licenses
  cp -R "$packaging/monitoring" "$home/"
  chmod -R u=rwX,go=rX "$home"
  set_times "$home"
}

# archive FILE
archive() {
  tar --create --sort=name --owner=0 --group=0 --numeric-owner --directory="$work" "${home##*/}" | gzip -n >"$1"
}

# java.naming and java.xml are needed by logback, java.xml also by the S3 client, jdk.jfr by /debug/jfr, and
# jdk.management by the metrics of the process.
add_runtime() {
  modules=
  ! is_foreign || modules=--module-path=$1/jmods
  "$jdk/bin/jlink" ${modules:+"$modules"} --output "$home/runtime" --no-header-files --no-man-pages \
    --add-modules java.logging,java.management,java.naming,java.xml,jdk.jfr,jdk.management,jdk.unsupported
  # Debian's modules contain 600 MB of debugging information.
  find "$home/runtime" -name '*.debuginfo' -delete
  cat >>"$home/licenses/THIRD-PARTY.txt" <<END

======== Java runtime ========

The folder runtime contains modules of OpenJDK, under the GNU General Public License 2 with the Classpath Exception. Its licenses and
notices are in runtime/legal. The following build identifies its source code:

$(grep -E '^(IMPLEMENTOR|JAVA_RUNTIME_VERSION|SOURCE|SOURCE_REPO)=' "$1/release")
END
}

# build_with_runtime JDK: builds the packages for the platform of this JDK.
build_with_runtime() {
  use_platform_of "$1"
  echo "packages: using the runtime of $1 for $platform"
  home=$portable-$platform
  cp -Rp "$portable" "$home"
  rm -r "$home/lib/native"
  cp -Rp "$portable/lib/native/$machine" "$home/lib/native"
  add_runtime "$1"
  # Only a platform's own JVM can create its AOT caches. An emulated one needs 10 s just to print Balsa's version.
  if is_foreign; then
    echo "packages: those for $platform start more slowly than if they were built on $platform, because they have no AOT caches"
  else
    "$home/bin/balsa-prepare"
    "$packaging/check.sh" "$home"
  fi
  set_times "$home"
  archive "$packages/${home##*/}.tar.gz"
  if is_installed dpkg-deb; then
    "$packaging/debian/build.sh" "$home" "$version" "$packages"
  else
    echo "packages: skipped the Debian package, because dpkg-deb isn't installed"
  fi
  if [ -n "${SKIP_IMAGE:-}" ]; then
    echo "packages: skipped the container image, because SKIP_IMAGE is set"
  elif is_installed mmdebstrap umoci jq; then
    "$packaging/image/build.sh" "$home" "$version" "$packages"
  else
    echo "packages: skipped the container image, because mmdebstrap, umoci or jq isn't installed"
  fi
}

find_jdk
[ -z "${CROSS_JDK:-}" ] || check_cross_jdk
rm -rf "$packages"
mkdir -p "$work"
copy_distribution
archive "$packages/${portable##*/}-no-runtime.tar.gz"
build_with_runtime "$jdk"
[ -z "${CROSS_JDK:-}" ] || build_with_runtime "$CROSS_JDK"
rm -rf "$work"
du -h "$packages"/*
