#!/bin/bash
# build_image.sh PACKAGE OUT: makes a container image of the Debian package, as OUT/quorate_VERSION_ARCH.image.tar.
#
# It needs no daemon and no registry: mmdebstrap installs the package and its dependencies from Debian's archive, or
# from the mirror $DEBIAN_MIRROR. The result is an OCI layout that also has the manifest for `docker load`.
set -euo pipefail
umask 022
here=$(dirname "$(readlink -f "$0")") package=$(realpath "$1") out=$(realpath "$2")
version=$(dpkg-deb -f "$package" Version | tr '~' -) architecture=$(dpkg-deb -f "$package" Architecture)
user=10001 # compose.yaml and kubernetes.yaml have this number too
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Without root, mmdebstrap reads these as another user.
chmod 755 "$work"
install -m 644 "$package" "$work/quorate.deb"
install "$here/kubernetes_locality" "$work"
cd "$work"

# The program is linked against this release's libraries. The package's own secrets must not be in an image.
mmdebstrap --quiet --variant=minbase --include="ca-certificates,curl,$work/quorate.deb" \
  --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/man/*' \
  --hook-dir=/usr/share/mmdebstrap/hooks/file-mirror-automount \
  --essential-hook="chroot \"\$1\" sh -c 'echo quorate:x:$user:$user::/var/lib/quorate:/usr/sbin/nologin >>/etc/passwd; echo quorate:x:$user: >>/etc/group'" \
  --customize-hook="copy-in $work/kubernetes_locality /usr/libexec/quorate" \
  --customize-hook="chroot \"\$1\" sh -ec 'rm -r /etc/quorate/* /etc/hostname /etc/resolv.conf
    echo hostssl all all all scram-sha-256 >/etc/quorate/hba.conf
    install -d -m 700 -o quorate -g quorate /etc/quorate/secrets'" \
  "$(. /etc/os-release && echo "$VERSION_CODENAME")" layer.tar ${DEBIAN_MIRROR:-}

mkdir -p image/blobs/sha256
digest() { echo "sha256:$(sha256sum <"$1" | cut -d' ' -f1)"; }
blob() { echo "blobs/sha256/$(digest "$1" | cut -d: -f2)"; }
# Copies the file into the image, and prints the fields that refer to it.
add() { # FILE MEDIA-TYPE
  cp "$1" "image/$(blob "$1")"
  echo "\"mediaType\": \"application/vnd.oci.image.$2\", \"digest\": \"$(digest "$1")\", \"size\": $(stat -c %s "$1")"
}
cat >config.json <<JSON
{"architecture": "$architecture", "os": "linux", "created": "$(date -u +%FT%TZ)",
 "config": {"User": "$user:$user", "Entrypoint": ["/usr/bin/quorate"], "Cmd": ["start"], "WorkingDir": "/var/lib/quorate",
            "Env": ["PATH=/usr/bin:/usr/sbin", "QUORATE_DATA=/var/lib/quorate/data", "QUORATE_SQL=0.0.0.0:26257",
                    "QUORATE_RPC=0.0.0.0:26357", "QUORATE_HTTP=0.0.0.0:26287"],
            "ExposedPorts": {"26257/tcp": {}, "26357/tcp": {}, "26287/tcp": {}},
            "Volumes": {"/var/lib/quorate": {}}, "StopSignal": "SIGTERM",
            "Labels": {"org.opencontainers.image.title": "quorate", "org.opencontainers.image.version": "$version"}},
 "rootfs": {"type": "layers", "diff_ids": ["$(digest layer.tar)"]}}
JSON
cat >manifest.json <<JSON
{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
 "config": {$(add config.json config.v1+json)}, "layers": [{$(add layer.tar layer.v1.tar)}]}
JSON
cat >image/index.json <<JSON
{"schemaVersion": 2, "manifests": [{$(add manifest.json manifest.v1+json),
  "annotations": {"org.opencontainers.image.ref.name": "latest", "io.containerd.image.name": "docker.io/library/quorate:latest"}}]}
JSON
echo '{"imageLayoutVersion": "1.0.0"}' >image/oci-layout
echo "[{\"Config\": \"$(blob config.json)\", \"RepoTags\": [\"quorate:latest\"], \"Layers\": [\"$(blob layer.tar)\"]}]" >image/manifest.json
archive=$out/quorate_${version}_$architecture.image.tar
tar -C image --owner=0 --group=0 -cf "$archive" blobs index.json manifest.json oci-layout
echo "$archive"
