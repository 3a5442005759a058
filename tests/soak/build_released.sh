#!/bin/bash
# build_released.sh FOLDER: builds FOLDER/quorate from the newest release that tests/stored knows, out of git's history.
# A build that was stopped goes on.
set -eu -o pipefail
folder=$(realpath -m "${1:?usage: build_released.sh FOLDER}")
cd "$(dirname "$0")/../.."
mapfile -t releases < <(basename -a tests/stored/*/)
commit=$(git rev-list --no-walk "${releases[@]}" -- | sed -n 1p) ||
  { echo "skipped: this clone lacks the releases' commits (git fetch --unshallow)"; exit 77; }
sources=$folder/$commit
if [ ! -d "$sources" ]; then
  mkdir -p "$sources.new"
  git archive "$commit" | tar -x -C "$sources.new"
  mv "$sources.new" "$sources"
fi
"$sources/dev" build quorate
ln -sf "$commit/build/quorate" "$folder/quorate"
