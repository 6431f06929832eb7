"""Runs the `bash` blocks of the manual's Kubernetes pages."""

from __future__ import annotations

import re
import shutil

from release import ROOT, VERSION, Release, certificate, must

# These need a container engine or a registry. tests/e2e/operations/test_manual.py checks their flags and paths.
NOT_RUN = re.compile(r"^(docker|kind|skopeo|tools/release|helm push) .*\n", re.M)


def run_examples(r: Release, page: str, folder: str = ".", values: str = "") -> None:
    """Runs the blocks of a page in `folder` of a copy of deploy/, with the files that a reader would have.

    `values` are added to each release, for what this cluster lacks.
    """
    script = NOT_RUN.sub("", "".join(re.findall(r"^```bash\n(.*?)^```", (ROOT / page).read_text(), re.S | re.M)))
    if values:
        script = re.sub(r"\bhelm (install|upgrade|template) ", rf"\g<0>--set {values} ", script)
    images = [f"{registry}/aurora:{VERSION}" for registry in ("docker.io/library", "example.com")]
    r.check("ctr", "-n", "k8s.io", "images", "tag", "--force", *images)
    shutil.copytree(ROOT / "deploy/k8s", r.home / "deploy/k8s")
    (r.home / "FOLDER").mkdir()
    for name, text in {**certificate(), "openai.key": "first"}.items():
        (r.home / folder / name).write_text(text)
    prologue = f"export XDG_CONFIG_HOME=$PWD/config; cd {folder}; trap 'jobs -pr | xargs -r kill' EXIT\n"
    output = r.check("bash", "-euo", "pipefail", "-c", prologue + script.replace("REGISTRY", "example.com"))
    for expected in re.findall(r"# prints: (.*)", script):
        must(expected in output, f"{expected} is missing in {output[-600:]}")
