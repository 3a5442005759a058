# For sourcing by the scripts beside it. It adds to the functions of tests/apps/lib.bash; README.md lists them.
. "$(dirname "$0")/../apps/lib.bash"
SUITES=$(cd "$(dirname "$0")" && pwd)
export TZ=UTC
# SUITE_TESTS names a part of the suite, in the words that its script explains.
read -ra TESTS <<<"${SUITE_TESTS:-}"

# apt-get with package lists of its own, which also hold sources and Debian 13. The machine's lists stay as they are.
own_apt() {
  local dir=$APPS_DIR/apt
  apt-get -q -o Dir::Etc::SourceList="$dir/list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$dir/lists" \
    -o Dir::Cache="$dir/cache" -o Acquire::Languages=none "$@"
}
fetch_lists() {
  local mirror key=signed-by=/usr/share/keyrings/debian-archive-keyring.gpg
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | grep -v security | head -1)
  mkdir -p lists/partial cache/archives/partial
  printf '%s\n' "deb-src [$key] $mirror bookworm main" deb{,-src}" [$key] $mirror trixie main" >list
  own_apt update
}
unpack_source() { own_apt source --only-source --download-only "$1" && dpkg-source --no-check --no-copy -x ./*.dsc source; }
from_source() { # from_source PACKAGE/RELEASE
  needs apt-get; needs dpkg-source
  once apt fetch_lists
  once "$NAME-source" unpack_source "$1"
  SOURCE=$APPS_DIR/$NAME-source/source
}
with_python() {
  from_conda suites-python python=3.12 pytest=8 pytest-timeout anyio psycopg=3.2.6 psycopg-c=3.2.6 psycopg2 greenlet \
    asgiref sqlparse pillow setuptools
  PYTHON=$APPS_DIR/suites-python/bin/python
}

begin_suite() { # Suites create further databases, so the isolation level is set for the whole server.
  admin -c "ALTER SYSTEM SET default_transaction_isolation = 'read committed'" -c 'SELECT pg_reload_conf()' >/dev/null
  begin
  export PGDATABASE=$DB
}
run_pytest() {
  "$PYTHON" -m pytest -q --tb=short --timeout 300 -o cache_dir="$WORK/cache" --junitxml "$WORK/results.xml" "$@" >"$WORK/log" 2>&1
}
judge() { # judge FORMAT FILE
  /usr/bin/python3 "$SUITES/judge.py" ${SUITE_TESTS:+--partial} "$1" "$2" "$SUITES/$NAME.failures" "$WORK/results.tsv"
}
