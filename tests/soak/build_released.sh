#!/bin/bash
# build_released.sh FOLDER [COMMIT]: builds FOLDER/quorate out of git's history, from the newest release that
# tests/stored knows. The older release COMMIT is built without optimization, since no test puts load on it.
# A build that was stopped goes on.
set -eu -o pipefail
folder=$(realpath -m "${1:?usage: build_released.sh FOLDER [COMMIT]}")
cd "$(dirname "$0")/../.."
mapfile -t releases < <(dirname tests/stored/*/store.tar.xz | xargs basename -a)
preset=release program=build/quorate
[ -z "${2:-}" ] || releases=("$2") preset=quick program=build/quick/quorate
commit=$(git rev-list --no-walk "${releases[@]}" -- | sed -n 1p) ||
  { echo "skipped: this clone lacks the releases' commits (git fetch --unshallow)"; exit 77; }
sources=$folder/$commit
if [ ! -d "$sources" ]; then
  mkdir -p "$sources.new"
  git archive "$commit" | tar -x -C "$sources.new"
  mv "$sources.new" "$sources"
fi
"$sources/dev" build --preset $preset quorate
ln -sf "$commit/$program" "$folder/quorate"
