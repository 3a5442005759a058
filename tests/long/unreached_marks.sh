#!/bin/bash
# Runs a campaign over all workloads and writes the marks that no run reached to unreached_marks.txt.
# Leaves the file as it is if the campaign fails.
#   tests/long/unreached_marks.sh [SEEDS [flags of quorate sim]]     default: 1..667
set -eu
cd "$(dirname "$0")/../.."
[ $# -gt 0 ] || set -- 1..667
report=$("${QUORATE_BUILD_DIR:-build}/quorate" sim --marks --seeds "$@") || { echo "$report"; exit 1; }
grep '^marks: ' <<<"$report"
{
  echo "# Marks that no simulated run reached. To regenerate: tests/long/unreached_marks.sh $*"
  sed -n '/^marks by how many/,$s/^ *0  //p' <<<"$report"
} >tests/long/unreached_marks.txt
