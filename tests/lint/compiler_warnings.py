"""compiler_warnings.py BUILD_FOLDER: prints the warnings of the project's own objects there; exits 1 if there are any.

tools/cmake/record-warnings stores them. Only the objects of compile_commands.json count, so one that was left by a
removed source does not.
"""

import json
import re
import sys
from pathlib import Path

OWN_FLAG = " -Wshadow "  # of aurora_flags, which generated and third-party code does not get
# The option's name is there in every language. A precompiled header that does not fit only costs time.
WARNING = re.compile(r"^(?!.*\[-Winvalid-pch\]).*(?:\bwarning: |\[-W[\w+=-]+\])", re.M)


def own_objects(build: Path) -> list[Path]:
    entries = json.loads((build / "compile_commands.json").read_text())
    own = [entry for entry in entries if OWN_FLAG in entry["command"]]
    objects = [Path(entry["directory"], re.findall(r" -o (\S+)", entry["command"])[-1]) for entry in own]
    return [path for path in objects if path.exists()]


def finding(path: Path) -> str:
    record = Path(f"{path}.stderr")
    if not record.exists():
        return f"{path}: was compiled without tools/cmake/record-warnings\n"
    text = record.read_text(errors="replace")
    return f"{path}:\n{text}" if WARNING.search(text) else ""


def main() -> int:
    objects = own_objects(Path(sys.argv[1]))
    findings = list(filter(None, map(finding, objects)))
    print(f"{''.join(findings)}warnings: {len(findings)} of {len(objects)} objects")
    return 1 if findings or not objects else 0


if __name__ == "__main__":
    sys.exit(main())
