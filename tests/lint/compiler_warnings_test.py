"""In a project of two files, a warning passes the build and fails compiler_warnings.py."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CLEAN = "int F() { return 0; }\n"
WARNS = "int F() { int unused; return 0; }\n"
PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
project(tiny LANGUAGES CXX)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_COMPILER_LAUNCHER ccache)
include("{ROOT}/tools/cmake/warnings.cmake")
file(GLOB own CONFIGURE_DEPENDS own*.cc)
add_library(own OBJECT ${{own}})
target_compile_options(own PRIVATE -Wall -Wshadow)
add_library(foreign OBJECT foreign.cc)
target_compile_options(foreign PRIVATE -Wall)
"""


class Warnings(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write({"CMakeLists.txt": PROJECT, "own.cc": CLEAN, "foreign.cc": WARNS})

    def write(self, files):
        for name, text in files.items():
            (self.home / name).write_text(text)

    def call(self, *command):
        env = {k: v for k, v in os.environ.items() if not k.startswith("CCACHE_")}
        env |= {"CCACHE_DIR": f"{self.home}/cache", "LC_ALL": "C"}
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.run(command, cwd=self.home, env=env, text=True, **output)

    def build(self, status=0):
        configured = self.call("cmake", "-G", "Ninja", "-B", "build")
        self.assertEqual(configured.returncode, 0, configured.stdout)
        built = self.call("ninja", "-C", "build")
        self.assertEqual(built.returncode, status, built.stdout)
        return built.stdout

    def check(self, status):
        checked = self.call(sys.executable, ROOT / "tests/lint/compiler_warnings.py", "build")
        self.assertEqual(checked.returncode, status, checked.stdout)
        return checked.stdout

    def test_a_warning_fails_the_check_until_it_is_fixed(self):
        self.write({"own.cc": WARNS})
        self.assertIn("own.cc:1:15: warning: unused variable", self.build())
        self.assertNotIn("Building", self.build())
        self.assertIn("own.cc:1:15: warning: unused variable", self.check(1))
        self.write({"own.cc": CLEAN})
        self.build()
        self.assertEqual(self.check(0), "warnings: 0 of 1 objects\n")

    def test_an_object_from_the_cache_has_its_warning(self):
        self.write({"own.cc": WARNS})
        self.build()
        shutil.rmtree(self.home / "build")
        self.build()
        self.assertIn("\ncache_miss\t2\n", self.call("ccache", "--print-stats").stdout)  # those of the first build
        self.assertIn("unused variable", self.check(1))

    def test_the_object_of_a_removed_source_does_not_count(self):
        self.write({"own_old.cc": WARNS})
        self.build()
        self.check(1)
        (self.home / "own_old.cc").unlink()
        self.build()
        self.check(0)

    def test_an_object_without_a_record_fails_the_check(self):
        self.build()
        next(self.home.rglob("own.cc.o.stderr")).unlink()
        self.assertIn("was compiled without", self.check(1))

    def test_an_error_stops_the_build_and_is_shown(self):
        self.write({"own.cc": "int F() { return missing; }\n"})
        self.assertIn("own.cc:1:18: error", self.build(status=1))


if __name__ == "__main__":
    unittest.main()
