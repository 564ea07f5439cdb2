# Sourced by examples/bin/* and examples/tools/run. Finds Java, builds missing or outdated modules, and starts the JVM.
# Requires $root, the repository's root. POSIX sh.
#
#   JAVA_HOME          the JDK, version 25 or newer, if java isn't on the PATH
#   BALSA_BUILD=never  runs the existing build, even if it is outdated
#   NO_COLOR           disables colours

java_min=25

# Defaults that a script may override: the module with the main class, and the JVM options.
module=quickstart
jvm_options=-XX:TieredStopAtLevel=1
logging=-Dlogback.configurationFile=io/balsa/kv/testkit/logback.xml

die() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 1
}

# Prints the major version of the given java, or 0.
java_major() {
  major=$("$1" -version 2>&1 | sed -n 's/.* version "\(1\.\)\{0,1\}\([0-9][0-9]*\).*/\2/p' | head -n 1)
  printf '%s' "${major:-0}"
}

# Sets $java.
find_java() {
  for java in "${JAVA_HOME:+$JAVA_HOME/bin/java}" "$(command -v java || true)" /usr/lib/jvm/*/bin/java; do
    [ -x "$java" ] && [ "$(java_major "$java")" -ge "$java_min" ] && return
  done
  die "needs Java $java_min or newer: set JAVA_HOME or put java on the PATH"
}

# Succeeds if no source is newer than the build. Ignores unrelated modules in examples. A build without changes doesn't update the
# jar, so a source counts as changed only if it is newer than both the jar and the stamp file.
is_built() {
  [ -x "$root/kvstore/target/dist/bin/balsa" ] || return 1
  jar=$(ls "$dist/lib/examples-${module#tools/}"-*.jar 2>/dev/null | head -n 1)
  [ -n "$jar" ] || return 1
  stamp=$dist/.built
  [ -e "$stamp" ] || stamp=$jar
  newer=$(cd "$root" && find ./* \
    -type d \( -name target -o -path './examples/*' ! -path ./examples/tools ! -path "./examples/$module*" \) -prune -o \
    -type f \( -name pom.xml -o -path "*/$sources/*" \) -newer "$jar" -newer "$stamp" -print | head -n 1)
  [ -z "$newer" ]
}

# Prints what a build is doing, given its log: the module, or the file that Maven downloads.
build_step() {
  sed -n \
    -e 's/^\[INFO\] Building Balsa: \(.*\) [0-9][^ ]* *\[\([0-9]*\)\/\([0-9]*\)\]$/module \2 of \3: \1/p' \
    -e 's/^\[INFO\] Downloading from .*\/\([^/]*\)$/downloading \1/p' "$1" | tail -n 1
}

# Runs a command in the background and shows its progress: in one line on a terminal, otherwise one line for each step.
# Prints the errors and fails if the command fails.
show_progress() {
  log=$(mktemp)
  "$@" >"$log" 2>&1 </dev/null &
  pid=$!
  trap 'rm -f "$log"' EXIT
  trap 'kill "$pid"; exit 130' INT TERM
  started=$(date +%s)
  shown=
  while kill -0 "$pid" 2>/dev/null; do
    step=$(build_step "$log")
    step=${step:-starting Maven}
    if [ -t 2 ]; then
      printf '\r  %3d s  %.70s\033[K' "$(($(date +%s) - started))" "$step" >&2
    else
      case $step in downloading*) step='downloading libraries' ;; esac
      [ "$step" = "$shown" ] || printf '  %3d s  %s\n' "$(($(date +%s) - started))" "$step" >&2
      shown=$step
    fi
    sleep 1
  done
  [ ! -t 2 ] || printf '\r\033[K' >&2
  trap - INT TERM
  if ! wait "$pid"; then
    grep -E '^\[ERROR\]|^mvnw:' "$log" >&2 || tail -n 30 "$log" >&2
    return 1
  fi
  rm -f "$log"
  trap - EXIT
  printf 'Built Balsa in %d s.\n' "$(($(date +%s) - started))" >&2
}

# Builds the module and its dependencies.
build() {
  if [ -x "$root/mvnw" ]; then
    mvn=$root/mvnw
  else
    mvn=$(command -v mvn) || die "found neither mvnw nor mvn to build with"
  fi
  printf 'Building Balsa. This is necessary only after a change of the source code.\n' >&2
  show_progress "$mvn" -B -f "$root/pom.xml" -pl "examples/$module" -am package "$skip_tests" -Denforcer.skip=true ||
    die "the build failed"
  touch "$dist/.built"
}

# Creates the class archive of the server, unless the build has done so. This takes longer than it saves in a few starts, so only the
# benchmarks and the system tests need it.
train() {
  server_dist=$root/kvstore/target/dist
  [ -e "$server_dist/lib/balsa.aot" ] || sh "$server_dist/bin/balsa-prepare" --native >&2 </dev/null
}

# Finds Java, and builds the module if necessary.
prepare() {
  dist=$root/examples/$module/target/dist
  sources=src/main
  skip_tests=-Dmaven.test.skip=true
  if [ "$module" = tools/system-tests ]; then
    # This module also runs test code of other modules, such as the reference model of the store.
    sources=src
    skip_tests=-DskipTests
  fi
  find_java
  # Maven and the store's scripts must use the same Java. They find one on the PATH themselves.
  if [ "$java" != "$(command -v java || true)" ]; then
    export JAVA_HOME="${java%/bin/java}"
  elif [ "$java" != "${JAVA_HOME:-}/bin/java" ]; then
    unset JAVA_HOME
  fi
  [ "${BALSA_BUILD:-}" != never ] || return 0
  is_built || build
  case $module in tools/*) train ;; esac
}

# launch MAIN-CLASS ARGUMENTS...
launch() {
  main=$1
  shift
  prepare
  terminal=false
  [ -t 1 ] && [ -z "${NO_COLOR:-}" ] && terminal=true
  # shellcheck disable=SC2086 # $jvm_options is a list.
  exec "$java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow $jvm_options -XX:+UseSerialGC -Xshare:auto \
    -Dbalsa.home="$root" -Dbalsa.terminal="$terminal" $logging \
    -cp "$dist/lib/*" "$main" "$@"
}
