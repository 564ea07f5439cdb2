#!/bin/sh
# Checks that a package with a Java runtime doesn't depend on the build machine. build.sh calls this script.
#
# check.sh PACKAGE
#
#   PACKAGE   directory of the package, with its AOT caches
set -eu

package=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

fail() {
  cat "$work/output" "$work/errors" >&2
  echo "package: $program $1" >&2
  exit 1
}

# run HEAP JVM-OPTIONS
run() {
  BALSA_HEAP=$1 JAVA_OPTS=$2 "$package/bin/$program" --version >"$work/output" 2>"$work/errors" ||
    fail "fails with a heap of $1 and the options $2"
}

for program in balsa balsactl; do
  run 512m ''
  [ ! -s "$work/errors" ] || fail "prints a warning"
  cp "$work/output" "$work/version"

  # With AOTMode=on, the JVM fails if it can't use the cache.
  [ -e "$package/lib/$program.aot" ] || fail "has no AOT cache"
  for heap in 32m 8g; do
    run "$heap" '-XX:AOTMode=on -Xlog:aot+codecache+init=debug:stderr'
    grep -q 'AOT Code Cache is empty' "$work/errors" || fail "has an AOT cache with machine code for this processor"
  done

  # The JVM has a log and a console. The first option causes a warning in the log, and the second one writes to the console.
  run 512m '-Xlog:gc+class+cds+safepoint -XX:+PrintCommandLineFlags'
  grep -q warning "$work/errors" || fail "doesn't print the JVM's warnings to standard error"
  cmp -s "$work/output" "$work/version" || fail "prints the JVM's messages to standard output"
done

for call in 'etcd --version' 'etcdctl version' 'etcdutl version'; do
  program=${call% *}
  "$package/etcd-bin/$program" "${call#* }" >"$work/output" 2>"$work/errors" || fail "fails"
  grep -q "^$program [Vv]ersion: 3" "$work/output" || fail "doesn't print a version of etcd"
done
