# Restores an initial member that has no data. Members that were added later join as usual.
case ",$ETCD_INITIAL_CLUSTER" in *",$ETCD_NAME="*)
  [ -d "$ETCD_DATA_DIR/member/balsa" ] || balsactl backup restore $RESTORE_OPTIONS --from="$ETCD_BALSA_BACKUP_URL" \
    ${ETCD_BALSA_BACKUP_KEY_FILE:+"--key-file=$ETCD_BALSA_BACKUP_KEY_FILE"} --name="$ETCD_NAME" --data-dir="$ETCD_DATA_DIR" \
    --initial-cluster="$ETCD_INITIAL_CLUSTER" --initial-advertise-peer-urls="$ETCD_INITIAL_ADVERTISE_PEER_URLS"
esac
