"""tools/test --changed selects the tests of a change, and its table covers the whole tree."""

import os
import unittest

import changed
import changed_e2e
from scratch import ROOT, RepositoryTest

PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(tiny CXX)
enable_testing()
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY tests)
foreach(name a b)
  add_library(${name} ${name}/code.cc)
  add_executable(${name}_test main.cc)
  target_link_libraries(${name}_test ${name})
  add_test(NAME ${name}_test COMMAND ${name}_test)
endforeach()
"""


class Table(unittest.TestCase):
    features = changed_e2e.read_features(ROOT)

    def test_every_product_file_has_end_to_end_tests(self) -> None:
        product = ["controlplane", "dataplane", "proto", "shared", "tools/*.cc", ":!*CMakeLists.txt", ":!*.md"]
        files = changed.lines(str(ROOT), "git", "ls-files", "-co", "--exclude-standard", *product)
        keys = [key for key, names in self.features.items() if names]
        missing = {os.path.dirname(f) for f in files if not any(changed_e2e.contains(key, f) for key in keys)}
        self.assertFalse(missing, f"add these folders to {changed_e2e.FEATURES}")

    def test_every_end_to_end_file_belongs_to_a_feature(self) -> None:
        missing = set(changed_e2e.all_tests(ROOT)) - set(changed_e2e.select(ROOT, list(self.features)))
        self.assertFalse(missing, f"add these tests to {changed_e2e.FEATURES}")

    def test_every_entry_exists(self) -> None:
        known = {name for test in changed_e2e.all_tests(ROOT) for name in test.split("/")}
        for key, names in self.features.items():
            self.assertTrue((ROOT / key).exists(), key)
            self.assertFalse(set(names) - known, key)


class Selection(RepositoryTest):
    def setUp(self) -> None:
        super().setUp()
        self.write(
            {
                changed_e2e.FEATURES: 'a = ["one"]\n"a/inner" = ["test_b.py"]',
                "tests/e2e/conftest.py": "import support.node",
                "tests/e2e/one/test_a.py": "",
                "tests/e2e/one/soak_a.py": "",
                "tests/e2e/two/test_b.py": "from support import client",
                "tests/e2e/support/client.py": "from support.codec import encode",
            }
        )

    def test_features_and_imports_select_end_to_end_files(self) -> None:
        a, b = "one/test_a.py", "two/test_b.py"
        for path, expected in {
            "a/code.cc": [a],
            "a/inner/code.cc": [a, b],
            "ab/code.cc": [],
            "tests/e2e/one/test_a.py": [a],
            "tests/e2e/one/test_deleted.py": [],
            "tests/e2e/support/codec.py": [b],
            "tests/e2e/support/node.py": [a, b],
        }.items():
            self.assertEqual(changed_e2e.select(self.root, [path]), expected, path)

    def test_a_header_selects_the_programs_whose_units_include_it(self) -> None:
        self.commit({"CMakeLists.txt": PROJECT, "main.cc": "", "a/code.cc": '#include "a/code.h"', "b/code.cc": ""})
        self.call("cmake", "-G", "Ninja", "-B", "build")
        self.write({"a/code.h": ""})
        plan = changed.make_plan(str(self.root), f"{self.root}/build", "main")
        self.assertEqual((plan.tests, plan.e2e), (["a_test"], ["one/test_a.py"]))
        self.assertEqual(plan.targets, [*changed.SERVED, "tests/a_test"])


if __name__ == "__main__":
    unittest.main()
