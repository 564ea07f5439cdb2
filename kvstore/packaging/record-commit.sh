#!/bin/sh
# Writes the commit of the sources to a file, for balsa --version. Adds "-dirty" if tracked files have uncommitted changes.
#
# usage: record-commit.sh FILE
set -eu

root=$(dirname "$0")/../..
# git archive replaces this placeholder by the commit; see .gitattributes.
# shellcheck disable=SC2016
commit='$Format:%H$'
case $commit in
  # Without --git-dir, a copy of the sources inside another repository would get that repository's commit.
  *Format*) commit=$(git -C "$root" --git-dir=.git describe --always --dirty --abbrev=40 --exclude='*' 2>/dev/null) || commit=unknown ;;
esac
echo "$commit" >"$1"
