#!/bin/bash
# Compiles a precompiled header, and leaves beside it a checksum of what it was made from. With that
# (CCACHE_PCH_EXTSUM) ccache need not read the header's 90 MB for each file that uses it, and checkouts that have the
# same headers share their objects. The header itself names its checkout, so it never goes into the cache.
#   launcher.sh COMPILER ARGUMENT...
set -e -o pipefail
"$@"
out= preprocess=() skip=
for a in "$@"; do
  if [ "$skip" = -o ]; then out=$a; fi
  if [ -n "$skip" ]; then skip= ; continue; fi
  case $a in
    -o | -MF | -MT | -MQ) skip=$a ;;
    -c | -MD | -MMD) ;;
    # With this option GCC would only name the precompiled header, and the checksum would miss every edit.
    -fpch-preprocess) ;;
    # With this option, and the -Xclang before it, Clang would write the binary form again in place of the text.
    -emit-pch) unset 'preprocess[-1]' ;;
    *) preprocess+=("$a") ;;
  esac
done
case $out in
  # Without a checksum ccache reads the header itself.
  *.gch | *.pch) "${preprocess[@]}" -E -dD -P -o - | sha256sum >"$out.sum" || rm -f "$out.sum" ;;
esac
