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
add_executable(old old.cc)
target_link_libraries(old aurora::pii aurora_memory aurora::base_json)
foreach(name {released})
  if(NOT TARGET aurora::${{name}} OR NOT TARGET aurora_${{name}})
    message(SEND_ERROR "the library ${{name}} of 0.2.0 is gone")
  endif()
endforeach()
"""
PROGRAM = """
#include <iostream>
#include "shared/http/url.h"
int main() { std::cout << aurora::http::ParseBaseUrl("https://example.com/v1")->authority; }
"""
# The targets and include paths of 0.2.0.
RELEASED = """access accounts admin admin_grpc admin_rest answer anthropic audit backup bedrock cache charges cluster
cluster_parts cohere controlplane dashboard dataplane dialect election exchange explain failover files forward gemini
gossip gossipwire guard guardspec heads health identity joining kinds limits_driver limits_relay listing llm logins loop
main_parts membership memory metering model neutral oidc openai otlp pii playground policy probes quota regex
replication responses roster routing server snapshot steps store streams streams_mesh sync sync_codec sync_parts
telemetry texts traffic translation upstream"""
OLD_PROGRAM = """
#include <iostream>
#include "dataplane/base/memory/arena.h"
#include "dataplane/memory/arena.h"
#include "dataplane/neutral/json.h"
#include "dataplane/pii/pii.h"
#include "dataplane/translate/ir/json_writer.h"
int main() { std::cout << aurora::memory::Arena().Copy("old"); }
"""


def test_a_project_uses_a_library_by_the_address_of_the_repository(tmp_path: Path) -> None:
    def run(*command: str) -> str:
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
        return done.stdout

    commit = run("git", "-C", str(ROOT), "rev-parse", "HEAD").strip()
    (tmp_path / "CMakeLists.txt").write_text(PROJECT.format(root=ROOT, commit=commit, released=RELEASED))
    (tmp_path / "old.cc").write_text(OLD_PROGRAM)
    (tmp_path / "main.cc").write_text(PROGRAM)
    run("cmake", "-G", "Ninja", "-B", "build", "-DAURORA_DASHBOARD=OFF", "-DAURORA_TESTS=OFF")
    run("cmake", "--build", "build", "--target", "user", "old", "aurora_pii")
    assert run("build/old") == "old"
    assert run("build/user") == "example.com"
