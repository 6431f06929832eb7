"""A tool that is too old gets one clear message, and one that is new enough is used as it is."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


class Toolchain(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.home / "bin").mkdir()

    def provide(self, name, script, folder="bin"):
        program = self.home / folder / name
        program.parent.mkdir(parents=True, exist_ok=True)
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)

    def run_script(self, *words):
        environment = {"PATH": f"{self.home}/bin:/usr/bin:/bin", "XDG_CACHE_HOME": str(self.home)}
        return subprocess.run(words, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)

    def test_versions_are_compared_as_numbers(self):
        for version, is_accepted in {"3.25.1": False, "4.3.9": False, "4.4.0": True, "4.10.1": True}.items():
            self.provide("cmake", f"echo cmake version {version}")
            self.assertEqual(self.run_script("tools/toolchain", "check", "cmake").returncode == 0, is_accepted, version)

    def test_one_message_names_every_tool_with_both_versions(self):
        self.provide("c++", "echo 12.2.0")
        self.provide("cmake", "echo cmake version 4.4.4")
        self.provide("helm", "exit 127")
        done = self.run_script("tools/toolchain", "check", "gcc", "cmake", "helm")
        self.assertEqual(done.returncode, 1)
        self.assertIn("gcc 16 or later (found: 12.2.0)\n  helm 4 or later (found: none)\n", done.stderr)

    def test_nothing_is_installed_if_the_tools_are_new_enough(self):
        self.provide("c++", "echo 17.1.0")
        self.assertEqual(self.run_script("tools/toolchain", "install", "gcc").returncode, 0)
        self.assertFalse((self.home / "aurora").exists())

    def test_a_tool_in_the_cache_is_preferred(self):
        self.provide("c++", "echo 12.2.0")
        self.provide("c++", "echo 16.2.0", folder="aurora/toolchain/bin")
        self.assertEqual(self.run_script("tools/toolchain", "check", "gcc").returncode, 0)

    def test_a_build_does_not_start_with_an_old_cmake(self):
        self.provide("cmake", "echo cmake version 3.25.1")
        done = self.run_script("tools/build")
        self.assertEqual(done.returncode, 1)
        self.assertIn("cmake 4.4 or later (found: 3.25.1)", done.stderr)

    def test_cmake_rejects_an_old_compiler(self):
        self.provide("old-g++", '[ "$1" = -dumpfullversion ] && echo 15.2.0 || exec g++ "$@"')
        command = ["cmake", "-G", "Ninja", "-S", ROOT, "-B", self.home / "build"]
        environment = os.environ | {"CXX": f"{self.home}/bin/old-g++"}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(done.stderr.count("CMake Error"), 1, done.stderr)
        self.assertIn("Aurora needs GCC 16 or later, but found GCC 15.2.0", " ".join(done.stderr.split()))


if __name__ == "__main__":
    unittest.main()
