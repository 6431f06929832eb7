"""Another CMake project takes a library from the repository's address, as docs/guides/install.md says."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest
from chart import ROOT

pytestmark = pytest.mark.skipif(
    shutil.which("ninja") is None or not Path(ROOT, ".git").exists(), reason="NO ninja, or no repository"
)

PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(user CXX)
include(FetchContent)
FetchContent_Declare(aurora GIT_REPOSITORY file://{root} GIT_TAG {commit})
FetchContent_MakeAvailable(aurora)
add_executable(user main.cc)
target_link_libraries(user aurora::http)
"""
PROGRAM = """
#include <iostream>
#include "shared/http/url.h"
int main() { std::cout << aurora::http::ParseBaseUrl("https://example.com/v1")->authority; }
"""


def test_a_project_uses_a_library_by_the_address_of_the_repository(tmp_path: Path) -> None:
    def run(*command: str) -> str:
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
        return done.stdout

    commit = run("git", "-C", str(ROOT), "rev-parse", "HEAD").strip()
    (tmp_path / "CMakeLists.txt").write_text(PROJECT.format(root=ROOT, commit=commit))
    (tmp_path / "main.cc").write_text(PROGRAM)
    run("cmake", "-G", "Ninja", "-B", "build", "-DAURORA_DASHBOARD=OFF", "-DAURORA_TESTS=OFF")
    run("cmake", "--build", "build", "--target", "user")
    assert run("build/user") == "example.com"
