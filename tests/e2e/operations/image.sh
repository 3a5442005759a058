#!/bin/bash
# Builds the container image, and follows the manual: it runs the services of the Compose file, and the single node.
# The runtime is bubblewrap, which needs neither a daemon nor cgroups.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs dpkg-shlibdeps mmdebstrap umoci bwrap setpriv ip unshare
needs_python yaml
[ "$(id -u)" = 0 ] || skip "the containers' network needs root"
verify_at_end=
chmod 755 "$cluster_dir"
"$root"/packaging/build_deb.sh "${quorate%/*}" "$cluster_dir" -Znone >"$cluster_dir/build.log" 2>&1 || fail "no package"
image=$("$root"/packaging/container/build_image.sh "$cluster_dir"/*.deb "$cluster_dir" 2>>"$cluster_dir/build.log") || fail "no image"
unshare --net --mount --pid --fork --kill-child --mount-proc /usr/bin/python3 -B image.py "$image" "$cluster_dir" || fail image.py
echo "image: passed"
