#!/bin/bash
# Random calls of text search give what PostgreSQL gives.
#
#   random_search.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
source "$fixture/same_answers.bash" random_search "${1:-1}" "${2:-2000}"
