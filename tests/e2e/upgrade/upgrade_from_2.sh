#!/bin/bash
# The upgrade of a cluster that release 0.1 made: from cluster version 2 to the newest in one step.
source "$(dirname "$0")/../fixture/script.bash"
exec ./upgrade.sh 1 "$build_dir/quorate" --newest 2
