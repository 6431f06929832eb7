"""A clone compiles with Clang's precompiled header after the clone that filled the compiler cache was removed."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

COMPILE_PCH = Path(__file__).resolve().parents[2] / "tools/cmake/compile-pch"


def build(clone, value):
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
    command = [COMPILE_PCH, "ccache", "clang++-22", "-Xclang", "-fno-pch-timestamp", "-include", clone / "a.h", "-c"]
    for arguments in ("-x c++-header -MD -MF a.d -o a.h.gch pch.cc", "-o a.o a.cc"):
        subprocess.run([*command, *arguments.split()], cwd=clone, env=env, check=True)
    checksum = (clone / "a.h.gch.sum").read_text()
    shutil.rmtree(clone)
    return checksum


if not (shutil.which("ccache") and shutil.which("clang++-22")):
    sys.exit(77)
with tempfile.TemporaryDirectory() as folder:
    assert build(Path(folder, "first"), 1) == build(Path(folder, "second"), 1) != build(Path(folder, "third"), 2)
