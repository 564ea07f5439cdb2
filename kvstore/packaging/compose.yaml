# Three members on one host, to try Balsa out. Load the image first, then start the members:
#
#   docker load --input balsa-VERSION-linux-x64-image.tar
#   docker compose up --detach
#   etcdctl --endpoints=127.0.0.1:2379,127.0.0.1:2389,127.0.0.1:2399 put greeting hello
name: balsa

x-member: &member
  image: localhost/balsa:${BALSA_VERSION:-0.1.0-SNAPSHOT}
  command: [balsa]
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: on-failure
  stop_grace_period: 30s
  mem_limit: 1g
  healthcheck:
    test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:2379/readyz"]
    interval: 5s
    timeout: 5s
    start_period: 30s

x-environment: &environment
  ETCD_INITIAL_CLUSTER: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
  ETCD_DATA_DIR: /var/lib/balsa
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380

services:
  n1:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: n1
      ETCD_ADVERTISE_CLIENT_URLS: http://n1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["n1:/var/lib/balsa"]
  n2:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: n2
      ETCD_ADVERTISE_CLIENT_URLS: http://n2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n2:2380
    ports: ["127.0.0.1:2389:2379"]
    volumes: ["n2:/var/lib/balsa"]
  n3:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: n3
      ETCD_ADVERTISE_CLIENT_URLS: http://n3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n3:2380
    ports: ["127.0.0.1:2399:2379"]
    volumes: ["n3:/var/lib/balsa"]

volumes:
  n1:
  n2:
  n3:
