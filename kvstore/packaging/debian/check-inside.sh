# The part of check.sh that runs inside the new system, with sh -eux.
url=http://127.0.0.1:2379
trap "journalctl --unit=balsa --no-pager --lines=20" EXIT

dpkg --install /root/balsa.deb
balsa --version
# The settings can still be changed before the first start.
! systemctl is-active balsa
echo ETCD_NAME=n1 >>/etc/default/balsa

# Returns when the member is ready.
systemctl enable --now balsa
curl --silent --fail "$url/readyz"
curl --silent --fail "$url/v3/kv/put" --data '{"key": "a2V5", "value": "dmFsdWU="}'
[ "$(stat --format=%U:%a /var/lib/balsa)" = balsa:700 ]
before=$(systemctl show --property=MainPID balsa)

# An upgrade keeps settings and data, and restarts the member.
dpkg --install /root/balsa.deb
for _ in $(seq 60); do
  [ "$(systemctl show --property=MainPID balsa)" = "$before" ] || ! curl --silent --fail "$url/readyz" || break
  sleep 1
done
[ "$(systemctl show --property=MainPID balsa)" != "$before" ]
curl --silent --fail "$url/v3/kv/range" --data '{"key": "a2V5"}' | grep dmFsdWU=

dpkg --remove balsa
! curl --silent "$url/readyz"
[ -e /var/lib/balsa/member/balsa/identity ]
grep ETCD_NAME=n1 /etc/default/balsa

dpkg --purge balsa
[ ! -e /usr/lib/balsa ]
[ ! -e /var/lib/balsa ]
[ ! -e /etc/default/balsa ]
! getent passwd balsa
