"""Runs the `bash` blocks of the manual's Kubernetes pages with the real helm and kubectl."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from release import HELM, ROOT, Failure, Release

# These need a container engine or a registry. tests/e2e/operations/test_manual.py checks their flags and paths.
NOT_RUN = re.compile(r"^(docker|kubectl exec|helm push) .*\n", re.M)


def run_examples(r: Release, page: str, folder: str = ".") -> None:
    """Runs the blocks of a page in `folder` of a copy of deploy/, with the files that a reader would have."""
    blocks = re.findall(r"^```bash\n(.*?)^```", (ROOT / page).read_text(), re.S | re.M)
    script = NOT_RUN.sub("", "".join(blocks))
    script = 'kubectl() { command kubectl -n "$HELM_NAMESPACE" "$@"; }\n' + script.replace("REGISTRY", "example.com")
    path = f"{Path(HELM).parent}:{os.environ['AURORA_KUBE_BIN']}:{r.environment['PATH']}"
    environment = {**r.environment, "PATH": path, "HELM_NAMESPACE": r.namespace}
    with tempfile.TemporaryDirectory(prefix="aurora-examples-") as home:
        shutil.copytree(ROOT / "deploy/k8s", Path(home, "deploy/k8s"))
        Path(home, "FOLDER").mkdir()
        for name, text in {**r.nodes.certificate, "openai.key": "demo"}.items():
            Path(home, folder, name).write_text(text)
        command = ["bash", "-euo", "pipefail", "-c", script]
        done = subprocess.run(
            command, cwd=Path(home, folder), env=environment, capture_output=True, text=True, timeout=600
        )
    if done.returncode:
        raise Failure(f"{page}: {done.stderr[-600:]}")
