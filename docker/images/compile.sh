#!/bin/bash
# compile.sh [CMAKE_OPTION…]: the compile step of the images. Installs each component below /image/NAME, and lists the packages
# of the libraries that its programs link in /image/NAME.depends, one per line.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."

cmake --preset release -DBUILD_TESTING=OFF "$@"
ninja -C build/release -j"$(tools/build-jobs)" programs
for component in license flurm flurmctld flurmnd flurmdbd; do
  cmake --install build/release --strip --prefix "/image/$component" --component $component >/dev/null
  rm -rf "/image/$component"/{etc/logrotate.d,lib/systemd}
done

# dpkg-shlibdeps insists on a source package.
mkdir build/debian
touch build/debian/control
for component in flurm flurmctld flurmnd flurmdbd; do
  env -C build dpkg-shlibdeps -O --warnings=0 "/image/$component"/*bin/* |
    sed -e 's/^shlibs:Depends=//' -e 's/, /\n/g' >"/image/$component.depends"
done
rm -r build
