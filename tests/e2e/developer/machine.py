"""A developer's machine: an empty home folder, and one implementation of login, token, logout and setup."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from support.node import BIN, spawned

HERE = Path(__file__).resolve().parent
PYTHON = os.environ.get("AURORA_CLIENT_PYTHON", sys.executable)
PROGRAMS = {
    "native": [f"{BIN}/aurora"],
    "python": [PYTHON, "-B", str(HERE.parents[2] / "tools/client/aurora_client/__main__.py")],
    "darwin": [PYTHON, "-B", str(HERE / "as_system.py"), "darwin"],
    "win32": [PYTHON, "-B", str(HERE / "as_system.py"), "win32"],
}
BOTH = ("native", "python")


class Machine:
    def __init__(self, kind, home):
        self.program, self.home = PROGRAMS[kind], home
        self.env = {"PATH": os.environ["PATH"], "USERPROFILE" if kind == "win32" else "HOME": str(home)}
        self.folder = home / ("AppData/Local/aurora" if kind == "win32" else ".config/aurora")

    def start(self, *words, **env):
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        command = [*self.program, *words]
        spawned.append(subprocess.Popen(command, env=self.env | env, text=True, start_new_session=True, **pipes))
        return spawned[-1]

    def run(self, *words, code=0, stdin="", **env):
        return finish(self.start(*words, **env), code, stdin)

    def token(self, *words):
        return self.run("token", *words).removesuffix("\n")

    def session_file(self):
        (path,) = self.folder.glob("sessions/*.json")
        return path

    def session(self):
        return json.loads(self.session_file().read_text())

    def age(self, expired=False):
        """Makes the token due for a refresh."""
        times = {"refresh_at": 1, "expires_at": 1} if expired else {"refresh_at": 1}
        self.session_file().write_text(json.dumps(self.session() | times))


def finish(process, code=0, stdin=""):
    """Standard output after a success, standard error after a failure."""
    out, err = process.communicate(stdin, timeout=60)
    assert process.returncode == code and "Traceback" not in err, out + err
    return err if code else out


def shown(process, pattern=r"^  (http\S+)"):
    """Waits until a running login has printed this."""
    lines = []
    for line in process.stderr:
        if found := re.search(pattern, line):
            return found[1]
        lines.append(line)
    raise AssertionError("".join(lines))
