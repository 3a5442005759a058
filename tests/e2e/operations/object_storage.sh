#!/bin/bash
# The suite of tests/object_store_test.cc against MinIO, without and with TLS.
set -eu
source "$(dirname "$0")/../fixture/minio.bash"
source "$fixture/ports.bash"
needs curl
has_minio || skip "$no_minio"
work=$(mktemp -d)
trap 'minio_stop; rm -rf "$work"' EXIT
"$build_dir/quorate" cert ca --certs "$work/certs" >/dev/null
"$build_dir/quorate" cert node --certs "$work/certs" localhost >/dev/null

for certs in "" "$work/certs"; do
  minio_start "$work/minio${certs:+-tls}" "$base_port" "$certs"
  SSL_CERT_FILE=$work/certs/ca.crt QUORATE_TEST_S3=$minio_endpoint QUORATE_TEST_S3_KEYS=$minio_keys \
    "$build_dir/object_store_test" --gtest_brief=1 --gtest_filter="*/minio${certs:+-*more_than_a_page*}" | tee "$work/out"
  [ "${PIPESTATUS[0]}" = 0 ]
  grep -q 'PASSED  ] [1-9]' "$work/out"
  minio_stop
done
