"""with_release.py PROGRAM [ARGUMENT…]: runs libslurm_test against the library of the release in FLURM_SLURM.

That library needs the C library of its own Debian, so the program is started by that Debian's dynamic linker."""

import os
import sys
import unittest

from harness import debian13, slurm_site


def main():
    try:
        root = slurm_site.release_folder(slurm_site.RELEASE)
    except unittest.SkipTest as reason:
        print(f"Not run: {reason}.", file=sys.stderr)
        sys.exit(debian13.SKIPPED)
    libraries = root + "/usr/lib/x86_64-linux-gnu"
    linker, plugins = libraries + "/ld-linux-x86-64.so.2", libraries + "/slurm-wlm"
    os.environ["FLURM_LIBSLURM_DIR"] = plugins
    os.execv(linker, [linker, "--library-path", f"{plugins}:{libraries}", *sys.argv[1:]])


if __name__ == "__main__":
    main()
