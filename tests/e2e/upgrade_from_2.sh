#!/bin/bash
# The upgrade of a cluster that release 0.1 made: from cluster version 2 to the newest in one step.
cd "$(dirname "$0")" && exec ./upgrade.sh 1 "${QUORATE_BUILD_DIR:-../../build}/quorate" --newest 2
