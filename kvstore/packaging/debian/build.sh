#!/bin/sh
# Builds the Debian packages. Arguments: the directory of the distribution, the version, and the output directory.
set -eu

home=$1
# In Debian's order of versions, 0.1.0~SNAPSHOT is older than 0.1.0.
version=$(echo "$2" | tr - '~')
output=$3
source=$(cd "$(dirname "$0")" && pwd)
root=$output/staging/deb
. "$source/../platform.sh"
use_platform_of "$home/runtime"

mkdir -p "$root/DEBIAN" "$root/usr/lib" "$root/usr/bin" "$root/usr/share/doc/balsa" "$root/lib/systemd/system" "$root/etc/default"
cp -Rp "$home" "$root/usr/lib/balsa"
rm "$root/usr/lib/balsa/README.txt" # It describes the layout of the archive.
mv "$root/usr/lib/balsa/LICENSE" "$root/usr/share/doc/balsa/copyright"
mv "$root/usr/lib/balsa/NOTICE" "$root/usr/lib/balsa/licenses" "$root/usr/lib/balsa/monitoring" "$root/usr/share/doc/balsa/"
ln -s ../lib/balsa/bin/balsa "$root/usr/bin/balsa"
install -m 755 "$source/balsactl" "$root/usr/bin/balsactl"
cp "$source/balsa.service" "$root/lib/systemd/system/"
cp "$source/balsa.default" "$root/etc/default/balsa"
cp "$source/postinst" "$source/prerm" "$source/postrm" "$root/DEBIAN/"
echo /etc/default/balsa >"$root/DEBIAN/conffiles"
# Unlike the result of du, this sum doesn't depend on the file system.
size=$(find "$root/etc" "$root/lib" "$root/usr" -type f -printf '%s\n' | awk '{ sum += int(($1 + 1023) / 1024) } END { print sum }')
# The newest version of a symbol that the native code needs. It depends on the system on which the JDK was built.
glibc=$(grep -rhao --include='*.so' --include=java 'GLIBC_2[.0-9]*' "$home" | sort -V | tail -n 1)
sed -e "s/@version@/$version/" -e "s/@size@/$size/" -e "s/@architecture@/$debian_arch/" -e "s/@glibc@/${glibc#GLIBC_}/" \
  "$source/control" >"$root/DEBIAN/control"
chmod 755 "$root/DEBIAN/postinst" "$root/DEBIAN/prerm" "$root/DEBIAN/postrm"
chmod 600 "$root/etc/default/balsa" # It may hold the credentials of the backup.
chmod 644 "$root/lib/systemd/system/balsa.service" "$root/DEBIAN/control" "$root/DEBIAN/conffiles"
find "$root" -type d -exec chmod 755 {} +
(cd "$root" && find etc lib usr -type f -exec md5sum {} + | sort -k 2) >"$root/DEBIAN/md5sums"
find "$root" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
# xz would take most of the build time.
dpkg-deb --root-owner-group -Zzstd -z9 --build "$root" "$output/balsa_${version}_$debian_arch.deb" >/dev/null
rm -r "$root"

install -d "$root" "$root/DEBIAN" "$root/usr" "$root/usr/bin"
for name in etcd etcdctl etcdutl; do
  ln -s "../lib/balsa/etcd-bin/$name" "$root/usr/bin/$name"
done
install -D --mode=644 "$source/etcd/balsa.conf" "$root/lib/systemd/system/etcd.service.d/balsa.conf"
install "$source/etcd/preinst" "$source/etcd/postinst" "$source/etcd/prerm" "$source/etcd/postrm" "$root/DEBIAN/"
sed "s/@version@/$version/" "$source/etcd/control" >"$root/DEBIAN/control"
find "$root" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
dpkg-deb --root-owner-group --build "$root" "$output/balsa-etcd_${version}_all.deb" >/dev/null
rm -r "$root"
