"""Clones agree on the checksum of a precompiled header, and each compiles after the one before it was removed."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

COMPILE_PCH = Path(__file__).resolve().parents[2] / "tools/cmake/compile-pch"


def build(compiler, clone, value):
    """Returns the header's checksum."""
    clone.mkdir()
    for name, text in {
        "a.h": f"const int kValue = {value};",
        "pch.cc": "",
        "a.cc": f"int {clone.name} = kValue;",
    }.items():
        (clone / name).write_text(text)
        os.utime(clone / name, (1, 1))  # ccache stores nothing that depends on a file of this second
    env = {**os.environ, "CCACHE_DIR": f"{clone.parent}/cache", "CCACHE_BASEDIR": str(clone), "CCACHE_NOHASHDIR": "1"}
    env |= {"CCACHE_SLOPPINESS": "pch_defines,time_macros,include_file_ctime", "CCACHE_PCH_EXTSUM": "1"}
    command = [COMPILE_PCH, "ccache", *compiler, "-include", clone / "a.h", "-c"]
    for arguments in ("-x c++-header -MD -MF a.d -o a.h.gch pch.cc", "-o a.o a.cc"):
        subprocess.run([*command, *arguments.split()], cwd=clone, env=env, check=True)
    checksum = (clone / "a.h.gch.sum").read_text()
    shutil.rmtree(clone)
    return checksum


if not (shutil.which("ccache") and shutil.which("clang++-22")):
    sys.exit(77)
for compiler in (["clang++-22", "-Xclang", "-fno-pch-timestamp"], ["c++"]):
    with tempfile.TemporaryDirectory() as folder:
        values = {"first": 1, "second": 1, "third": 2}
        first, second, third = (build(compiler, Path(folder, name), value) for name, value in values.items())
        assert first == second != third, compiler
