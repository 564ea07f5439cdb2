# One pod restores if the bootstrap record names no cluster. The others join it, and only then set their own data aside.

record="the ConfigMap $ETCD_BALSA_STATEFUL_SET-bootstrap"
# In /tmp, which outlives a restart of the container, but not the pod. So only a new pod restores, which has the latest backup.restore.
decided=.restore-decided

# restore backup|snapshot ARGUMENT...: makes this pod the only member of a cluster with a random id, of which the record accepts one.
restore() {
  kind=$1
  shift
  case " $* " in
    *" --standby"*) # Needs an empty volume.
      set -- "$kind" restore "$@" --initial-cluster-token="$(cat /proc/sys/kernel/random/uuid)" ;;
    *) set -- restore "$@" ;;
  esac
  balsactl "$@" --name="$ETCD_NAME" --data-dir="$ETCD_DATA_DIR" \
    --initial-advertise-peer-urls="$ETCD_INITIAL_ADVERTISE_PEER_URLS" --initial-cluster="$ETCD_NAME=$ETCD_INITIAL_ADVERTISE_PEER_URLS"
}

# Doesn't exit after a failure, because only a running container can receive another file.
restore_upload() {
  trap 'exit 1' TERM
  until
    echo "waiting for the snapshot /tmp/restore.db. Upload it under another name, and then rename it" >&2
    until mv /tmp/restore.db /tmp/received.db 2>/dev/null; do sleep 1; done
    restore snapshot /tmp/received.db "$@"
  do rm /tmp/received.db; done
  rm /tmp/received.db
}

set -f
set -- $RESTORE_OPTIONS
case $1 in
  "$ETCD_BALSA_STATEFUL_SET"-[0-9]*) pod=${1%%/*} ;;
  *) pod=$ETCD_BALSA_STATEFUL_SET-0 ;;
esac
[ "$RECORDED_CLUSTER" != none ] || RECORDED_CLUSTER=

if [ "$ETCD_NAME" = "$pod" ] && [ ! -e $decided ]; then
  if [ -n "$RECORDED_CLUSTER" ] && [ "$RECORDED_CLUSTER" != lost ]; then # A rollback can bring the value back, and must not stop the cluster.
    echo "not restoring, because $record records cluster $RECORDED_CLUSTER." \
      "Remove backup.restore, or set cluster-id to 'lost' and then delete the pods" >&2
  elif [ -z "$RECORDED_CLUSTER" ] && [ -d "$ETCD_DATA_DIR/member" ]; then
    echo "$ETCD_NAME has data, but no cluster is recorded. To keep the data, remove backup.restore." \
      "To replace it, create $record with the cluster-id 'lost'" >&2
    exit 1
  else
    case $1 in
      "$pod"*) source=$ETCD_DATA_DIR${1#"$pod"}; shift; restore snapshot "$source" "$@" ;;
      snapshot) shift; restore_upload "$@" ;;
      latest) shift; restore backup "$@" ;;
      *) restore backup "$@" ;;
    esac
  fi
  touch $decided
fi
# Never an empty cluster, even if the record is deleted while this pod waits.
ETCD_INITIAL_CLUSTER_STATE=existing exec balsa
