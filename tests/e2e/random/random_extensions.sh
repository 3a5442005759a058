#!/bin/bash
# Random searches through the indexes of ltree, cube, earthdistance and intarray give what PostgreSQL gives.
#
#   random_extensions.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
source "$fixture/same_answers.bash" random_extensions "${1:-1}" "${2:-1200}"
