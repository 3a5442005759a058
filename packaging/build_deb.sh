#!/bin/bash
# build_deb.sh BUILD OUT [DPKG-DEB-ARG...]: packs the program of the folder BUILD into a Debian package in OUT.
set -euo pipefail
umask 022
here=$(dirname "$(readlink -f "$0")") build=$(realpath "$1") out=$(realpath "$2")
shift 2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/debian/quorate
DESTDIR=$root cmake --install "$build" --prefix /usr >/dev/null
install "$build/quorate" "$root/usr/bin" # in build/tuned, it is not the one that CMake knows
# The symbols stay: a failed check tells by its caller's name whether the node can go on (base/defect.h).
if [[ $(readelf -SW "$build/quorate") == *.debug_info* ]]; then strip --strip-debug "$root/usr/bin/quorate"; fi

cd "$root"
install -D -m 644 -t etc/quorate usr/share/quorate/quorate.toml "$here/hba.conf"
install -D -m 644 -t lib/systemd/system "$here/quorate.service"
install -D -t usr/libexec/quorate "$here/make_secrets"
install -D -t DEBIAN "$here"/debian/*
mv usr/share/zsh/{site-functions,vendor-completions}
gzip -9n usr/share/man/man1/quorate.1
find etc -type f -printf '/%p\n' | sort >DEBIAN/conffiles
find lib usr -type f -exec md5sum {} + | sort -k2 >DEBIAN/md5sums

cd "$work"
touch debian/control # dpkg-shlibdeps wants one
libraries=$(dpkg-shlibdeps --warnings=0 -O "$root/usr/bin/quorate")
version=$("$root/usr/bin/quorate" version | tr - '~') # for dpkg, 0.5.0~dev comes before 0.5.0
cat >"$root/DEBIAN/control" <<CONTROL
Package: quorate
Version: ${version#quorate }
Architecture: $(dpkg --print-architecture)
Maintainer: ${DEBFULLNAME:-Quorate}${DEBEMAIL:+ <$DEBEMAIL>}
Installed-Size: $(du -sk "$root" | cut -f1)
Depends: adduser, tzdata, ${libraries#*=}
Recommends: ca-certificates, postgresql-client, chrony | time-daemon
Section: database
Priority: optional
Description: distributed SQL database that speaks PostgreSQL's protocol
 The server, its administration commands and a systemd service for one node.
CONTROL
dpkg-deb --root-owner-group "$@" --build "$root" "$out"
