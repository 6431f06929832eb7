"""The program that tools/release ships, in the layout of a build folder, so that every benchmark can take it."""

import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DEVELOPMENT = ROOT / "build/release"
FOLDER = ROOT / "build/shipped"
NAMES = ("aurora", "aurora-controlplane", "aurora-ctl", "aurora-dataplane", "demo-provider")
INSTRUMENTS = (
    "aurora-dataplane",
    "fill_log",
    "floor_proxy",
    "loop_hold",
    "mock_upstream",
    "sse_load",
    "validation_cost",
)


def programs() -> str:
    """Builds what is outdated, and returns the folder of the programs. The instruments are in ../bench."""
    subprocess.run([ROOT / "tools/build", "static"], check=True, stdout=2)
    subprocess.run([ROOT / "tools/build", "release", *INSTRUMENTS], check=True, stdout=2)

    links = {FOLDER / "bin" / name: ROOT / "build/static/bin/aurora" for name in NAMES}
    for link, target in {**links, FOLDER / "bench": DEVELOPMENT / "bench"}.items():
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(target)
    return str(FOLDER / "bin")


def with_shared_libraries(folder: str) -> str:
    """The data plane of these programs, for LD_PRELOAD. Both builds optimize the request path in the same way."""
    return f"{DEVELOPMENT / 'bin' if Path(folder) == FOLDER / 'bin' else folder}/aurora-dataplane"
