#!/bin/bash
# Three quick applications of tests/apps on three nodes. `./dev soak app` runs all.
exec "$(dirname "$0")/../../apps/run.sh" 3 powerdns postgres-exporter postgraphile
