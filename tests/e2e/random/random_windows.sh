#!/bin/bash
# Random window queries give what PostgreSQL gives.
#
#   random_windows.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
source "$fixture/same_answers.bash" random_windows "${1:-1}" "${2:-2000}"
