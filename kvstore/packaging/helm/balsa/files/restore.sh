# Restores an initial member that has no data. Members that were added later join as usual.
case ",$ETCD_INITIAL_CLUSTER" in *",$ETCD_NAME="*)
  if [ ! -d "$ETCD_DATA_DIR/member/balsa" ]; then
    echo "$RESTORE_OPTIONS" >"$ETCD_DATA_DIR.restore"
    { balsactl backup restore $RESTORE_OPTIONS --from="$ETCD_BALSA_BACKUP_URL" \
      ${ETCD_BALSA_BACKUP_KEY_FILE:+"--key-file=$ETCD_BALSA_BACKUP_KEY_FILE"} --name="$ETCD_NAME" --data-dir="$ETCD_DATA_DIR" \
      --initial-cluster="$ETCD_INITIAL_CLUSTER" --initial-advertise-peer-urls="$ETCD_INITIAL_ADVERTISE_PEER_URLS" 2>&1 || true; } |
      tee "$ETCD_DATA_DIR.restore-output"
    # If the archive shows that the restored cluster runs already, this cluster refills the member.
    if [ ! -d "$ETCD_DATA_DIR/member/balsa" ]; then
      grep -q 'with an empty directory' "$ETCD_DATA_DIR.restore-output"
      balsactl member list "$@" >/dev/null
    fi
  elif [ "$(cat "$ETCD_DATA_DIR.restore" 2>/dev/null)" != "$RESTORE_OPTIONS" ]; then
    echo "$ETCD_NAME has data from before this backup.restore. To restore, uninstall the chart and delete the volume claims. To keep the data, remove backup.restore" >&2
    exit 1
  fi
esac
