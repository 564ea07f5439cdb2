#!/bin/sh
# Prints the parts of a member's resident memory in MiB. Needs Linux, and a member on a JVM with a heap of at most 2 GiB.
# Private pages belong to this process alone. Shared pages are unchanged parts of files, which the kernel can reclaim.
#
# usage: examples/tools/benchmarks/resident-memory.sh PID
set -eu

awk '
  /^[0-9a-f]+-/ {
    if ($6 ~ /\.aot$/) part = "class archive"
    else if ($6 ~ /libjvm/) part = "library of the JVM"
    else if ($6 ~ /librocksdb/) part = "library of RocksDB"
    else if ($6 ~ /^\//) part = "other libraries"
    else if (index($1, "-") <= 9) part = "Java heap" # Below 4 GiB.
    else if ($2 == "rwxp") part = "compiled code"
    else if (after_guard || $6 == "[stack]") part = "thread stacks"
    else part = "malloc and metaspace"
    is_inaccessible = $2 == "---p"
  }
  /^Size:/ { after_guard = is_inaccessible && $2 <= 20 }
  /^Rss:/ { resident[part] += $2; resident["total"] += $2 }
  /^Anonymous:/ { private[part] += $2; private["total"] += $2 }
  END {
    printf "%8s %8s %8s\n", "RESIDENT", "PRIVATE", "SHARED"
    fflush()
    for (part in resident) {
      printf "%8.1f %8.1f %8.1f  %s\n", resident[part] / 1024, private[part] / 1024, (resident[part] - private[part]) / 1024, part | "sort -rn"
    }
  }
' "/proc/${1:?usage: resident-memory.sh PID}/smaps"
