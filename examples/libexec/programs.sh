#!/bin/sh
# Provides the outside programs that tests, linting and the site need, and prints the directories to put in front of the PATH:
#
#   programs=$(examples/libexec/programs.sh etcd kubernetes) && PATH=$programs:$PATH
#
# A program of the right version on the PATH is used as it is. Others are installed once in $XDG_CACHE_HOME/balsa/programs
# (~/.cache by default), from Go's modules, conda-forge, PyPI, npm or Debian's packages. Nothing else changes, and root isn't needed.
set -eu
cache=${XDG_CACHE_HOME:-$HOME/.cache}/balsa/programs
names='arm64-jdk etcd kubernetes helm gradle prometheus go spin chromium xfsprogs nftables strace faketime mdbook lychee'
names="$names shellcheck ruff mypy biome typescript"

# For each name: what it stands for, how to recognize it, and how to install it. Debian's packages have the system's version.
describe() {
  case $1 in
    etcd)
      version=3.7.5 what='etcd, etcdctl and etcdutl 3.7'
      works() { prints ' 3\.7\.' etcd --version && prints ' 3\.7\.' etcdctl version && prints ' 3\.7\.' etcdutl version; }
      install() { from_go go.etcd.io/etcd/server/v3 go.etcd.io/etcd/etcdctl/v3 go.etcd.io/etcd/etcdutl/v3 && mv bin/server bin/etcd; } ;;
    kubernetes)
      version=1.34.3 what='kube-apiserver, kube-controller-manager, kube-scheduler, kubeadm and kubectl 1.34'
      works() {
        prints 'v1\.34\.' kube-apiserver --version && prints 'v1\.34\.' kubeadm version &&
          has kube-controller-manager kube-scheduler kubectl
      }
      install() {
        from_conda kubernetes-server kubernetes-client && expose kube-apiserver kube-controller-manager kube-scheduler kubeadm kubectl
      } ;;
    helm)
      version=4.2.0 what='Helm 4'
      works() { prints '^v?4\.' helm version --short; }
      install() { from_conda kubernetes-helm && expose helm; } ;;
    gradle)
      version=9.3.1 what='Gradle 9'
      works() { prints '^Gradle 9\.' gradle --version; }
      install() { from_conda gradle && expose gradle; } ;;
    prometheus)
      version=debian what='prometheus and promtool'
      works() { prints 'version [2-9]\.' prometheus --version && has promtool; }
      install() { from_debian prometheus && launchers usr/bin/prometheus usr/bin/promtool; } ;;
    go)
      version=1.27.3 what='Go 1.27 or newer'
      works() { prints 'go1\.(2[7-9]|[3-9][0-9])' go version && has gofmt; }
      # conda-forge's Go can be older, so it only downloads the right one from Go's modules.
      install() {
        (version='*' && from_conda go-nocgo) &&
          goroot=$(GOTOOLCHAIN=go$version GOMODCACHE=$PWD/modules GOFLAGS=-modcacherw conda/bin/go env GOROOT) &&
          ln -s "$goroot/bin/go" "$goroot/bin/gofmt" bin/
      } ;;
    spin)
      version=debian what='SPIN 6 and gcc'
      works() { prints 'Spin Version 6\.' spin -V && has gcc; }
      install() { from_debian spin && launchers usr/bin/spin; } ;;
    chromium)
      version=debian what='Chromium'
      works() { prints Chrom chromium --version || has chromium-browser || has google-chrome; }
      install() { from_debian chromium && launchers usr/lib/chromium/chromium; } ;;
    xfsprogs)
      version=debian what='xfsprogs'
      works() { prints version xfs_io -V; }
      install() { from_debian xfsprogs && launchers usr/sbin/xfs_io; } ;;
    nftables)
      version=debian what='nftables'
      works() { prints nftables nft --version; }
      install() { from_debian nftables && launchers usr/sbin/nft; } ;;
    strace)
      version=debian what='strace'
      works() { prints version strace -V; }
      install() { from_debian strace && launchers usr/bin/strace; } ;;
    faketime)
      version=debian what='the library libfaketime.so.1'
      works() { has libfaketime.so.1; }
      install() { from_debian libfaketime && cp root/usr/lib/*/faketime/libfaketime.so.1 bin/ && chmod +x bin/*; } ;;
    mdbook)
      version=0.5.2 what='mdBook 0.5'
      works() { prints 'v0\.5\.' mdbook --version; }
      install() { from_conda mdbook && expose mdbook; } ;;
    shellcheck)
      version=0.11.0 what='ShellCheck 0.11'
      works() { prints 'version: 0\.11\.' shellcheck --version; }
      install() { from_conda shellcheck && expose shellcheck; } ;;
    ruff)
      version=0.17.9 what="Ruff $version"
      works() { prints " $version\$" ruff --version; }
      install() { from_pypi ruff; } ;;
    mypy)
      version=2.5.0 what="mypy $version"
      works() { prints " $version " mypy --version; }
      install() { from_pypi mypy; } ;;
    biome)
      version=2.6.13 what="Biome $version"
      works() { prints " $version\$" biome --version; }
      install() { from_npm @biomejs/biome biome; } ;;
    typescript)
      version=7.1.2 what="TypeScript $version"
      works() { prints " $version\$" tsc --version; }
      install() { from_npm typescript tsc; } ;;
    lychee)
      version=0.23.0 what='lychee 0.23'
      works() { prints ' 0\.23\.' lychee --version; }
      install() { from_conda lychee && expose lychee; } ;;
    arm64-jdk)
      version=25 what='a JDK 25 for arm64, whose directory the command arm64-jdk prints'
      works() { has arm64-jdk && [ -d "$(arm64-jdk)/jmods" ]; }
      install() {
        from_debian_arm64 openjdk-25-jre-headless openjdk-25-jdk-headless &&
          printf '#!/bin/sh\necho "%s"\n' "$PWD/arm64/usr/lib/jvm/java-25-openjdk-arm64" >bin/arm64-jdk && chmod +x bin/arm64-jdk
      } ;;
    *) fail "there is no program '$1'; choose from: $names" ;;
  esac
}

fail() {
  echo "programs.sh: $1" >&2
  exit 1
}

has() {
  for program; do command -v "$program" >/dev/null || return; done
}

# prints PATTERN COMMAND...
prints() {
  pattern=$1
  shift
  "$@" 2>&1 </dev/null | grep -Eq "$pattern"
}

# The following functions run in the directory of the installation.

# Builds Go modules. "go install" refuses those with replace directives, so a module of our own requires them.
from_go() {
  go=$("$script" go) && PATH=$go:$PATH &&
    go mod init programs &&
    for module; do go mod edit -require "$module@v$version" || return; done &&
    GOGC=400 go build -mod=mod -gcflags=all=-dwarf=false -ldflags='-s -w' -o bin/ "$@"
}

from_conda() {
  has micromamba || { echo 'With micromamba on the PATH, this script installs it.' && return 1; }
  # shellcheck disable=SC2046 # One word for each package.
  micromamba create --yes --quiet --prefix "$PWD/conda" --override-channels --channel conda-forge $(printf "%s=$version " "$@")
}

# Installs a package that has a program of the same name.
from_pypi() {
  python3 -m venv venv && venv/bin/pip install --quiet "$1==$version" && ln -s "../venv/bin/$1" bin/
}

# from_npm PACKAGE PROGRAM
from_npm() {
  npm install --prefix . --ignore-scripts "$1@$version" && ln -s "../node_modules/.bin/$2" bin/
}

# Links programs of a conda environment into bin. Its other programs must not hide those of the system.
expose() {
  for program; do ln -s "../conda/bin/$program" bin/ || return; done
}

# Unpacks packages, and those of their dependencies that the system lacks.
from_debian() {
  # shellcheck disable=SC2046 # One word for each package.
  apt-get download $(apt-get install --simulate --reinstall --no-install-recommends "$@" | awk '$1 == "Inst" { print $2 }') &&
    for package in ./*.deb; do dpkg --extract "$package" root && rm "$package" || return; done
}

# Unpacks packages of Debian 13 for arm64 from the system's mirror, without their dependencies.
from_debian_arm64() {
  # shellcheck disable=SC2016 # apt-get expands the field.
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
  echo "deb [arch=arm64 target=Packages] $mirror trixie main" >sources.list && mkdir -p lists/partial &&
    apt_arm64 update && apt_arm64 download "$@" &&
    for package in ./*.deb; do dpkg --extract "$package" arm64 && rm "$package" || return; done
}

apt_arm64() {
  apt-get -o APT::Architecture=arm64 -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=- \
    -o Dir::State::Lists="$PWD/lists" -o Dir::State::status=/dev/null -o Dir::Cache="$PWD" "$@"
}

# Writes scripts into bin that start unpacked programs with the unpacked libraries.
launchers() {
  libraries=$(find "$PWD/root" -name 'lib*.so*' | sed 's|/[^/]*$||' | sort -u | paste -s -d : -)
  for program; do
    printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec "%s" "$@"\n' "$libraries" "$PWD/root/$program" >"bin/${program##*/}" &&
      chmod +x "bin/${program##*/}" || return
  done
}

case ${1---help} in -h | --help)
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0"
  printf '\nNames: %s\n' "$names"
  exit
esac

script=$(cd "$(dirname "$0")" && pwd -P)/programs.sh
prefix=
for name; do
  describe "$name"
  dir=$cache/$name-$version
  # An installation that was interrupted lacks the file "complete", and starts again.
  [ -e "$dir/complete" ] || rm -rf "$dir"
  if ! (PATH=$dir/bin:$PATH && works); then
    echo "Installing $what in $dir." >&2
    rm -rf "$dir" && mkdir -p "$dir/bin"
    if ! (cd "$dir" && install && PATH=$dir/bin:$PATH && works) >"$dir.log" 2>&1 </dev/null; then
      tail -n 10 "$dir.log" >&2
      fail "can't install $what (see $dir.log). Install it yourself, and put it on the PATH."
    fi
    touch "$dir/complete"
  fi
  prefix=${prefix:+$prefix:}$dir/bin
done
echo "$prefix"
