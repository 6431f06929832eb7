"""as_system.py darwin|win32 ARGUMENTS: the Python client with its code for another system, as far as Linux allows.

For Windows it has no fcntl, msvcrt locks a byte range, and every other os.replace meets a sharing violation.
"""

import errno
import fcntl
import itertools
import os
import subprocess
import sys
import types
from pathlib import Path

sys.path.append(str(Path(__file__).parents[3] / "tools/client"))
from aurora_client import cli, system  # noqa: E402


def locking(descriptor, mode, size):
    try:
        fcntl.lockf(descriptor, mode, size)
    except BlockingIOError:
        raise OSError(errno.EACCES, "Permission denied") from None


def replace(source, target, real=os.replace, calls=itertools.count()):  # noqa: B008
    if next(calls) % 2 == 0:
        raise PermissionError(errno.EACCES, "The file is being used by another process")
    real(source, target)


def popen(words, creationflags, real=subprocess.Popen, **pipes):
    if creationflags & system.CREATE_BREAKAWAY_FROM_JOB:
        raise PermissionError(errno.EACCES, "Access is denied")
    return real(words, start_new_session=bool(creationflags & system.CREATE_NEW_PROCESS_GROUP), **pipes)


system.PLATFORM = sys.argv.pop(1)
system.own_command = lambda: [sys.executable, "-B", __file__, system.PLATFORM]
cli.login.webbrowser.open = lambda page: None
if system.PLATFORM == "win32":
    sys.modules["fcntl"] = None
    modes = {"LK_NBLCK": fcntl.LOCK_EX | fcntl.LOCK_NB, "LK_UNLCK": fcntl.LOCK_UN}
    sys.modules["msvcrt"] = types.SimpleNamespace(locking=locking, **modes)
    os.replace, subprocess.Popen = replace, popen
sys.exit(cli.main())
