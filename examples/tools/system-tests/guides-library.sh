# The part of check-guides for docs/library.

# Follows the tutorial up to its build, in a copy of the sources. This needs the network, so it precedes "isolate". The project
# is then in $scratch/tickets, with Gradle's jars in "lib" and Maven's in "maven-lib".
build_tutorial() {
  require git mvn
  programs=$("$root/examples/libexec/programs.sh" gradle)
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  export scratch root guide
  echo "build with Maven and Gradle"
  PATH=$programs:$PATH work=$scratch unshare --mount-proc --pid --kill-child bash -euo pipefail -c "$(declare -f); build_project" \
    >"$scratch/build.log" 2>&1 </dev/null || fail "$(tail -n 30 "$scratch"/{commands,build}.log)"
}

build_project() {
  local page=$root/docs/library/getting-started.md file
  cd "$scratch"
  # Maven sees the user's settings and downloads, but no earlier build of Balsa. What it writes ends with the namespace.
  mkdir -p ~root/.m2 changes overlay balsa
  mount -t overlay overlay -o "lowerdir=$(echo ~root/.m2),upperdir=changes,workdir=overlay" ~root/.m2
  rm -rf ~root/.m2/repository/io/balsa
  export GRADLE_USER_HOME=$scratch/gradle
  git -C "$root" ls-files -z --cached --others --exclude-standard | tar -cC "$root" --null --files-from=- | tar -xC balsa
  cd balsa
  execute getting-started install
  execute getting-started project
  for file in $(sed -n 's/^<!-- file:\(.*\) -->$/\1/p' "$page"); do block "file:$file" 0 "$page" >"$file"; done
  execute getting-started maven
  mv lib maven-lib
  execute getting-started gradle
  test_project
}

# Adds the test kit to both builds. A build that finds no test succeeds too, so the reports must show one.
test_project() {
  local page=$root/docs/library/testing.md test=src/test/java/TicketsTest.java
  (cd ../balsa && execute testing install)
  mkdir -p src/test/java
  block "file:$test" 0 "$page" >$test
  block maven:dependency 0 "$page" | sed -i '/^  <dependencies>/r /dev/stdin' pom.xml
  block maven:build 0 "$page" | sed -i '/^  <.dependencies>/r /dev/stdin' pom.xml
  block gradle:test 0 "$page" >>build.gradle.kts
  execute testing run
  for reports in target/surefire-reports build/test-results/test; do grep 'tests="1"' $reports/TEST-TicketsTest.xml; done
}

# The cluster's id, and which host has which role. The table of hosts is sorted by name, so any row can be the silent one.
mask_library() { sed -E 's/^cluster [0-9a-f]+/cluster ID/; s/\bn[1-3]\b/HOST/g; s/:700[1-3]/:PORT/; /Killed/d' | sort; }

check_library() {
  local on_loopback=s/a:7000,b:7000,c:7000/127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003/
  cp -r "$scratch"/tickets/{src,lib,maven-lib} .
  step "the tutorial, with Gradle's jars"
  follow_tutorial
  rm -r lib && mv maven-lib lib
  step "the tutorial, with Maven's jars"
  follow_tutorial
  restore_group
  connect_with_tls

  step "workers"
  run workers try '/ serve /s/$/ >server.log 2>\&1 \&/; / work$/s/$/ >worker.log 2>\&1 \&/'
  await grep report worker.log
}

follow_tutorial() {
  run getting-started start
  await grep 'n1: the log is blank; waiting for a bootstrap' n1.log
  shows getting-started bootstrap
  await shows getting-started status
  shows getting-started draw
  shows getting-started kill-leader
  await shows_failed_host
  shows getting-started restart
  shows getting-started kill-all
  clean_up
}

shows_failed_host() {
  record admin status
  matches getting-started kill-leader 2
}

clean_up() { run getting-started clean-up 's/wait .*/& || true/'; } # "wait" returns the exit code of a stopped server.

# Starts the tutorial's servers with a further call of their builder.
start_with() {
  sed "1i import io.balsa.raft.transport.netty.*; import io.balsa.raft.transport.netty.tls.*;
    s|\.start()|$1&|" src/main/java/TicketServer.java >TicketServer.java
  javac -cp 'lib/*' TicketServer.java
  jar --update --file lib/tickets*.jar TicketServer.class
  run getting-started start
}

draws() {
  run getting-started draw
  prints "^ticket $1$"
}

# Java prints a time without a fraction of zero.
is_restorable() {
  run restore check "$fill_in"
  sed -i "s/tickets/orders/; s/${moment/.000/}/2030-01-31T12:00:00Z/" output
  matches restore check 1
}

restore_group() {
  step "administer a cluster, and restore a group"
  local moment fill_in
  start_with '.archive(Path.of("archive"))'
  shows getting-started bootstrap
  run getting-started command-line "$on_loopback"
  run clusters status "$on_loopback"
  run troubleshooting status "$on_loopback"
  shows getting-started draw
  moment=$(date -u +%FT%T.%3NZ)
  fill_in="$on_loopback; s/orders/tickets/g; s/2030-[^ ]*Z/$moment/"
  draws 2
  draws 3
  await is_restorable
  run restore restore "$fill_in"
  admin await-ready
  draws 2
  run restore undelete "$fill_in"
  admin await-ready
  draws 4
  clean_up
}

connect_with_tls() {
  step "TLS"
  local settings='TlsSettings.builder().certificate(Path.of("certs", name + ".pem"), Path.of("certs", name + ".key"))'
  settings+='.trustedAuthorities(Path.of("certs/ca.pem")).build()'
  run tls certificates
  start_with ".network(NettyNetwork.tls(ReloadingTls.load($settings)))"
  run tls check s/await-ready/bootstrap/
  run tls check
  prints ^ready
  run tls check 's/--cert.*ca.pem/--timeout=3/; s/^/refused /'
  clean_up
}
