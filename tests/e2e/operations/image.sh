#!/bin/bash
# Builds the container image, and runs the services of the Compose file from it with crun: no daemon takes part.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs dpkg-shlibdeps mmdebstrap umoci crun ip unshare
needs_python yaml
[ "$(id -u)" = 0 ] || skip "starting containers here needs root"
verify_at_end=
chmod 755 "$cluster_dir"
"$root"/packaging/build_deb.sh "${quorate%/*}" "$cluster_dir" -Znone >"$cluster_dir/build.log" 2>&1 || fail "no package"
image=$("$root"/packaging/container/build_image.sh "$cluster_dir"/*.deb "$cluster_dir" 2>>"$cluster_dir/build.log") || fail "no image"
! grep -qs . /sys/fs/cgroup/unified/cgroup.controllers || skip "the image was built, but crun does not support hybrid cgroups"
unshare --net --mount --pid --fork --kill-child --mount-proc /usr/bin/python3 -B image.py "$image" "$cluster_dir" || fail image.py
echo "image: passed"
