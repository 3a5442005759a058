#!/bin/bash
# Text with random collations, passed through functions, rows, indexes and queries, gives what PostgreSQL gives.
#
#   random_collations.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
source "$fixture/same_answers.bash" random_collations "${1:-1}" "${2:-800}"
