#!/bin/bash
# examples.sh [PAGE...]: runs the examples of these pages of the manual, or of all pages for users.
# README.md in this folder tells authors how the examples are run.
set -u
pages=()
for page; do pages+=("$(realpath "$page")"); done
source "$(dirname "$0")/../fixture/script.bash"
[ -x "$build_dir/quorate" ] || skip "$build_dir/quorate is not built"
needs psql pg_isready ip ss unshare
exec python3 -B examples.py "${pages[@]}"
