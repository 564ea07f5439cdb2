# The parts of check-guides for docs/store. Member N runs at 10.0.0.N, as on the pages. A step that a page describes only in words is
# written out here.

trio=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
existing=--initial-cluster-state=existing
certificates=(--cacert=ca.crt --cert=tls.crt --key=tls.key)

# flags N [ADDRESS]: prints the usual flags of a member.
flags() {
  local url=http://${2:-10.0.0.$1}
  echo "--name=n$1 --data-dir=$work/n$1/balsa" --{listen,advertise}-client-urls="$url:2379" --{listen,initial-advertise}-peer-urls="$url:2380"
}

# start PROGRAM N [FLAG...]: later flags override the usual ones.
start() {
  "$1" $(flags "$2") "${@:3}" >>"n$2.log" 2>&1 &
  pids[$2]=$!
}

# serve N PAGE NAME [SED-SCRIPT]: runs an example in the background, as process N.
serve() {
  host=$1 execute "$2" "$3" "${4-}; s/^balsa/exec &/" >>"n$1.log" 2>&1 &
  pids[$1]=$!
}

# Prints a sed script that turns a command for n1 into one for member N.
as_member() { echo "s/\(--name.\)n1/\1n$1/; s/\(-urls.https*:..10\..\.0\.\)1/\1$1/g"; }

stop() {
  local n
  for n; do kill -KILL "${pids[n]}"; done
  for n; do wait "${pids[n]}" || true; done
}

# ctl N ARGUMENT...
ctl() { etcdctl --endpoints="http://10.0.0.$1:2379" "${@:2}"; }

ready() {
  local n
  for n; do await curl --silent --fail "http://10.0.0.$n:2379/readyz"; done
}

# has N KEY VALUE
has() { [[ $(ctl "$1" get "$2" --print-value-only) == "$3" ]]; }

revision() { ctl 1 get key -w json | jq .header.revision; }

# Process ids, paths, ages, the leader, the columns ROLE, TERM and INDEX, and the notices of a slow start.
mask_store() {
  sed -E 's/^(n.) +[0-9]+ /\1 PID /; s/pid [0-9]+/PID/; s|[^ ]*/\.balsa/||; s/[0-9]+ (s|min) ago/AGE/g; s/n. leads/LEADER/
    s/(leader|follower) +[0-9]+ +[0-9]+/ROLE/; /^waiting for /d'
}

check_tutorial() {
  step "start, write and read"
  shows getting-started up
  run getting-started endpoints
  shows getting-started put
  shows getting-started status
  await shows getting-started healthy

  step "crash two members"
  shows getting-started kill-one
  await shows getting-started one-down
  shows getting-started kill-two
  shows getting-started serializable
  await shows getting-started two-down

  step "bring them back"
  shows getting-started start-one
  shows getting-started start-two
  await shows getting-started restarted

  step "further experiments"
  shows getting-started earlier
  run getting-started clients
  prints '^hello again'
  prints '"count": ?"1"'
  prints ^balsa_server_ready
  run getting-started members
  for n in 4 5; do examples/bin/cluster remove n$n; done
  shows getting-started down
}

check_operation() {
  step "install"
  serve 1 installing start 's|--listen-client-urls=|--enable-pprof &http://127.0.0.1:2379,|'
  serve 2 installing start "$(as_member 2)"
  serve 3 installing start "$(as_member 3)"
  ready 1 2 3
  await balsactl doctor
  run installing check
  prints ^hello
  observe
  limit_clients

  step "add and remove a member"
  run members add
  serve 4 members start
  await has 4 greeting hello
  balsactl member remove n4

  step "discovery, and a preferred leader"
  serve 5 installing discovery "s/registry:/10.0.0.1:/; s/size 3/size 1/; s|…|$(flags 5)|"
  serve 6 distance priority "s|…|$(flags 6)|"
  ready 5 6
  ctl 1 get --prefix /_etcd/registry/blue/members | grep 10.0.0.5
  stop 5 6

  add_users

  step "move to other addresses"
  stop 1 2 3
  for n in 1 2 3; do serve $n addresses start "$(as_member $n)"; done
  for n in 1 2 3; do await grep 'the cluster has recorded the new peer URLs' n$n.log; done

  step "commands without a cluster"
  mkdir lib && cp "$root"/examples/quickstart/target/dist/lib/rocksdbjni-*.jar lib
  run embedded shrink
  [[ $(jar tf lib/*.jar | grep ^librocksdbjni) == librocksdbjni-linux64.so ]]
  touch history.edn other.jsonl
  run ../reference/check-history check
}

observe() {
  step "look at the cluster"
  run operations check
  prints ^ok
  run operations caught-up
  prints ^ok
  run troubleshooting doctor
  run ../reference/balsactl bundle
  test -s balsa-report.zip
  ctl 1 put /config/a 1
  run console calls 's/^curl/& --fail/'
  prints "$(printf /config/a | base64)"
  run monitoring log-level
  run monitoring profile s/=30/=1/
  jfr summary balsa.jfr >/dev/null
  run distance move-leader
  ctl 2 endpoint status -w json | jq -e '.[0].Status | .leader == .header.member_id'
}

limit_clients() {
  step "limits, quotas and compaction"
  ip address add 10.0.0.7/32 dev lo
  local read=(curl --silent --fail --interface 10.0.0.7 http://10.0.0.1:2379/v3/kv/range -d '{"key": "YQ=="}')
  run flood limit
  "${read[@]}"
  run flood block
  refused "${read[@]}"
  run scale quota
  record balsactl quota list
  prints /registry/events/
  ctl 1 put /runaway/1 value
  run disk delete
  run disk compact "s/REVISION/$(jq .header.revision output)/"
  refused ctl 1 get greeting --rev=2
}

add_users() {
  step "users"
  local password='s/user \(add \)\?\(root\|worker\)$/&:secret/' # There is no terminal for the prompt.
  run users root "$password"
  run users worker "$password"
  run users enable
  run users check "2d; $password"
  run users check "1d; $password; s/^/refused /"
  prints 'permission denied'
  record refused balsactl quota list
  prints 'log in with --user'
  run sharing limits 's/--user root/&:secret/'
  run sharing check 's/--user root/&:secret/'
  prints /team-a/
  ctl 1 --user=root:secret auth disable
  ctl 1 user delete root
  run kubernetes users
  refused ctl 1 get greeting
}

check_tls() {
  create_certificate IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3
  for kind in server peer client; do cp ca.crt $kind-ca.pem && cp tls.crt $kind.pem && cp tls.key $kind.key; done

  step "a new cluster"
  for n in 1 2 3; do serve $n tls start "$(as_member $n)"; done
  await etcdctl --endpoints=https://10.0.0.{1,2,3}:2379 "${certificates[@]}" endpoint health
  run tls check
  prints 'started, n3'
  run tls check 's/--cert.*client.key//; s/^/refused /'
  stop 1 2 3
  rm -r n?/balsa

  step "switch a running member"
  local peers=(--initial-cluster=$trio --peer-cert-file=tls.crt --peer-key-file=tls.key --peer-trusted-ca-file=ca.crt --peer-client-cert-auth)
  for n in 1 2 3; do start balsa $n "${peers[@]}"; done
  ready 1 2 3
  ETCDCTL_ENDPOINTS=10.0.0.2:2379 run switch-to-tls update "s/8211f1d0f64f3269/$(ctl 1 member list | grep ', n1,' | cut -d, -f1)/"
  stop 1
  start balsa 1 "${peers[@]}" --{listen,initial-advertise}-peer-urls=https://10.0.0.1:2380
  ready 1
}

is_archived() { balsactl backup restore --from="$archive" --key-file=backup.key --dry-run --revision="$(revision)"; }

# A directory stands in for S3.
check_recovery() {
  archive=file://$work/archive
  local no_s3="s|s3://[^' ]*|$archive|" backup=(--balsa-backup-url="$archive" --balsa-backup-key-file=backup.key) good moment

  step "set up the backup"
  run backup-setup key
  for n in 1 2 3; do serve $n backup-setup start "$no_s3; s|^balsa \.\.\.|balsa $(flags $n) --initial-cluster=$trio|"; done
  ready 1 2 3
  ctl 1 put /jobs/1 queued
  await balsactl backup status --from="$archive" --key-file=backup.key
  run backup-setup check

  step "undo"
  good=$(revision)
  ctl 1 del /jobs/1
  await is_archived
  run undo audit "$no_s3; s|/registry/namespaces/|/jobs/ --key-file backup.key|"
  prints 'delete +/jobs/1'
  run undo undo "s/81343/$good/" <<<y
  has 1 /jobs/1 queued

  moment=$(date -u +%FT%T.%3NZ)
  restore_to "$moment"
  follow_and_promote
  lose_majority
}

follow_and_promote() {
  step "a standby"
  local standby=--endpoints=http://10.1.0.1:2379 line
  has_followed() { [[ $(etcdctl $standby get /jobs/1 --print-value-only) == "$1" ]]; }
  balsactl backup restore --from="$archive" --key-file=backup.key --standby --name=n4 --data-dir=n4/balsa \
    --initial-advertise-peer-urls=http://10.1.0.1:2380
  start balsa 4 $(flags 4 10.1.0.1) $existing
  await etcdctl $standby get key
  for line in 1 2; do
    serve 5 standby follow "$line!d; $no_s3; s/--from=/--key-file=backup.key &/"
    ctl 1 put /jobs/1 "attempt $line"
    await has_followed "attempt $line"
    stop 5
  done
  await is_archived
  stop 1 2 3
  balsactl standby promote --force $standby
  etcdctl $standby put key value
  stop 4
}

# Whether a restored cluster, with its raised revision, owns the archive.
is_owner() { balsactl backup status --from="$archive" --key-file=backup.key | grep -E ' owner .* [0-9]{13} '; }

# as_debian N run PAGE NAME [SED-SCRIPT]: runs an example with the variables that the Debian package sets, but without systemctl.
as_debian() {
  ETCD_DATA_DIR=$work/n$1/balsa ETCD_BALSA_BACKUP_URL=$archive ETCD_BALSA_BACKUP_KEY_FILE=backup.key \
    host=$1 "${@:2:3}" "/^systemctl/d; ${5-}"
}

restore_to() {
  step "restore to a time"
  local token
  ctl 1 put /jobs/1 mistake
  await is_archived
  stop 1
  run restore dry-run "$no_s3; s/2026-03-01T14:30:00Z/$1/"
  as_debian 1 run restore restore "s/2026-03-01T14:30:00Z/$1/"
  prints '^Replayed the archive through'
  token=$(prints 'restore --join' | cut -d"'" -f2)
  for n in 2 3; do as_debian $n run restore join "s|TOKEN|$token|"; done
  start balsa 1 --initial-cluster=$trio "${backup[@]}"
  ready 1 2 3
  has 3 /jobs/1 queued
  await is_owner
}

lose_majority() {
  step "recover from a lost majority"
  for n in 1 2 3; do start balsa $n --initial-cluster=$trio "${backup[@]}"; done
  ready 1 2 3
  balsactl move-leader n1 --endpoints=10.0.0.1:2379 # A follower could be behind the archive.
  ctl 1 put /jobs/1 done
  stop 2 3 1
  rm -r n{2,3}/balsa
  cp -r n1/balsa copy
  run restore export
  as_debian 1 run restore survivor
  prints '^Lost: any writes after revision'
  start balsa 1 --initial-cluster=$trio "${backup[@]}"
  ready 1
  for n in 2 3; do start balsa $n --initial-cluster=$trio "${backup[@]}"; done
  ready 2 3
  has 3 /jobs/1 done

  step "restore a snapshot, and a copied directory"
  as_debian 5 run restore snapshot 's|backup.db|survivor.db --name=n5 --initial-advertise-peer-urls=http://10.0.0.5:2380|'
  as_debian 5 run restore directory 's|/mnt/backup/balsa|copy --balsa-backup-url=off|'
  start balsa 5
  await has 5 /jobs/1 done
}

# Sets $hash and $hashed, its revision, from the recorded output of "endpoint hashkv -w json".
note_hash() {
  hash=$(prints '"HashKV"' | jq -e '.[0].HashKV.hash')
  hashed=$(prints '"HashKV"' | jq -e '.[0].HashKV.header.revision')
}

# Restores etcd.db with further options, and starts the members n1 to n3 on the machines 4 to 6.
import_snapshot() {
  for n in 4 5 6; do
    host=$n run moving restore "s/--name=n1/--name=n$((n - 3)) $*/; \$s/10.0.0.4/10.0.0.$n/"
    serve $n moving start "s/--name=n1/--name=n$((n - 3))/; s/10.0.0.4/10.0.0.$n/g"
  done
  for n in 4 5 6; do await has $n origin etcd; done
}

check_migration() {
  step "in place"
  for n in 1 2 3; do start etcd $n --initial-cluster=$trio; done
  ready 1 2 3
  ctl 1 put origin etcd
  run moving save
  note_hash
  ctl 1 put later write
  stop 1 2 3
  for n in 1 2 3; do start balsa $n --initial-cluster=$trio; done
  ready 1 2 3
  run moving health
  run moving hash "s/=N/=$hashed/"
  jq -e "map(.HashKV.hash) == [$hash, $hash, $hash]" output

  step "replace a member"
  stop 3
  host=5 run replace-member join
  serve 5 replace-member start
  await has 5 later write

  step "back to etcd"
  run moving save
  note_hash
  stop 1 2 5
  rm -r n5/balsa
  for n in 1 2 3; do
    host=$n run moving back "$(as_member $n)"
    start etcd $n --data-dir=n$n/etcd
  done
  ready 1 2 3
  run moving hash "s/=N/=$hashed/"
  prints "$hash"

  step "from an etcd without clients"
  run moving save
  note_hash
  import_snapshot
  run moving hash "s/=N/=$hashed/; s/10.0.0.1/10.0.0.4/"
  prints "$hash"
  stop 4 5 6
  rm -r n{4,5,6}/balsa

  step "from a running etcd"
  import_snapshot --standby
  serve 7 moving follow
  ctl 1 put last write
  await has 4 last write
  run moving promote
  ctl 4 put origin balsa
  refused ctl 1 put origin etcd
}
