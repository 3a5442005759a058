#!/bin/bash
# The tests of Go's lib/pq 1.10. SUITE_TESTS is a pattern of test names.
. "$(dirname "$0")/lib.bash"
needs go
from_debian lib-pq-source golang-github-lib-pq-dev
export GO111MODULE=off GOPATH=$APPS_DIR/lib-pq-source/usr/share/gocode GOCACHE=$APPS_DIR/go-cache GOFLAGS= CGO_ENABLED=0
once lib-pq go test -vet=off -c -o tests github.com/lib/pq
begin_suite
cd "$GOPATH/src/github.com/lib/pq" || exit 2
# Each test has its own process, so that a panic fails only one. Tests that name other hosts or sockets, or need
# certificates, are left out.
for test in $("$APPS_DIR/lib-pq/tests" -test.list '^Test' | grep -E "${SUITE_TESTS:-.}" | grep -vE 'Pgpass|SSL|SNI|Permissions'); do
  echo "=== TEST $test"
  PGSSLMODE=disable "$APPS_DIR/lib-pq/tests" -test.v -test.timeout 300s -test.run "^$test\$"
done >"$WORK/log" 2>&1
judge go "$WORK/log"
