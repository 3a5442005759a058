#!/bin/bash
# subscriptions.sh with PostgreSQL 18 as the publisher.
set -u
source "$(dirname "$0")/../fixture/script.bash"
source "$fixture/postgres_18.bash"
PG_BIN=$programs exec ./subscriptions.sh
