#!/bin/sh
# Builds the packages of the server in target/packages from the distribution in target/dist. Run it with ./mvnw -Ppackages package.
#
#   balsa-VERSION-linux-x64.tar.gz              contains a Java runtime
#   balsa-VERSION-linux-x64-no-runtime.tar.gz   needs an installed Java, version 17 or newer
#   balsa_VERSION_amd64.deb                     for Debian and Ubuntu; built if dpkg-deb is installed
#   balsa-etcd_VERSION_all.deb                  adds the names etcd, etcdctl and etcdutl to it
#   balsa-VERSION-linux-x64-image.tar           container image; built if mmdebstrap, umoci and jq are installed
#
#   RUNTIME_JDK        JDK whose runtime the packages contain, version 25 or newer; default: the first such JDK in JAVA_HOME, on the
#                      PATH and in /usr/lib/jvm
#   SKIP_IMAGE         if not empty, the container image isn't built
set -eu

version=$1
module=$(cd "$(dirname "$0")/.." && pwd)
packaging=$module/packaging
packages=$module/target/packages
work=$packages/staging
name=balsa-$version-linux-x64
home=$work/$name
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

# Older JVMs would start more slowly, because they accept prepared classes only in the directory in which these were created.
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

# split_jar JAR PATTERN: copies the native library that matches, and the jar without any.
split_jar() {
  mkdir "$work/jar"
  (
    cd "$work/jar"
    "$jdk/bin/jar" xf "$1"
    mv "$(find . -path "$2")" "$home/lib/native/"
    find . \( -name '*.so' -o -name '*.dll' -o -name '*.jnilib' -o -name '*.dylib' -o -name module-info.class \) -delete
    "$jdk/bin/jar" --create --file="$home/lib/$(basename "$1")" --no-manifest \
      --date="$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y-%m-%dT%H:%M:%SZ)" .
  )
  rm -r "$work/jar"
}

# Copies the distribution, but only the native libraries of Linux on x64. They are stored as files, because a member would otherwise
# unpack them at each start.
copy_distribution() {
  mkdir -p "$home/lib/native"
  cp -R "$module/target/dist/bin" "$home/"
  for jar in "$module"/target/dist/lib/*.jar; do
    case $jar in
      *-osx-* | *-windows-* | *-linux-aarch_64.jar) ;;
      *-linux-x86_64.jar)
        (cd "$work" && "$jdk/bin/jar" xf "$jar" META-INF/native && mv META-INF/native/*.so "$home/lib/native/" && rm -r META-INF)
        ;;
      */rocksdbjni-*.jar) split_jar "$jar" ./librocksdbjni-linux64.so ;;
      */zstd-jni-*.jar) split_jar "$jar" './linux/amd64/*.so' ;;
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

# archive FILE [DIRECTORY]
archive() {
  tar --create --sort=name --owner=0 --group=0 --numeric-owner --directory="$work" "${2:-$name}" | gzip -n >"$1"
}

# java.naming and java.xml are needed by logback, java.xml also by the S3 client, jdk.jfr by /debug/jfr, and
# jdk.management by the metrics of the process.
add_runtime() {
  "$jdk/bin/jlink" --output "$home/runtime" --no-header-files --no-man-pages \
    --add-modules java.logging,java.management,java.naming,java.xml,jdk.crypto.ec,jdk.jfr,jdk.management,jdk.unsupported
  cat >>"$home/licenses/THIRD-PARTY.txt" <<END

======== Java runtime ========

The folder runtime contains modules of OpenJDK, under the GNU General Public License 2 with the Classpath Exception. Its licenses and
notices are in runtime/legal. The following build identifies its source code:

$(grep -E '^(IMPLEMENTOR|JAVA_RUNTIME_VERSION|SOURCE|SOURCE_REPO)=' "$jdk/release")
END
  "$home/bin/balsa-prepare"
  "$packaging/check.sh" "$home"
  set_times "$home"
}

rm -rf "$packages"
mkdir -p "$work"
find_jdk
echo "packages: using the runtime of $jdk"
copy_distribution
archive "$packages/$name-no-runtime.tar.gz"
add_runtime
archive "$packages/$name.tar.gz"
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
rm -rf "$work"
du -h "$packages"/*
