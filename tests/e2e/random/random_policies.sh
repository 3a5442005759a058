#!/bin/bash
# Random statements under random policies give what PostgreSQL gives.
#
#   random_policies.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
source "$fixture/same_answers.bash" random_policies "${1:-1}" "${2:-400}"
