"""clang-tidy checks exactly the files whose content has no result."""

import json
import unittest
from unittest import mock

import tidy
from scratch import ROOT, RepositoryTest

CLEAN = "static int One() { return 1; }\n"
MISNAMED = "class misnamed {};\n"


class Tidy(RepositoryTest):
    def setUp(self) -> None:
        super().setUp()
        self.write({path: (ROOT / path).read_text() for path in tidy.CONFIGURATIONS})
        self.write({tidy.RESULTS: "", "build/compile_commands.json": json.dumps([{"command": f"c++ -I{self.root}"}])})

    def check(self, files: dict[str, str], checked: int, failed: int, everything: bool = False) -> None:
        self.write(files)
        passed = tidy.check(self.root, self.root / "build", list(files), everything)
        self.assertEqual(passed, failed == 0, self.output.getvalue())
        summary = self.output.getvalue().rpartition("clang-tidy checked ")[2]
        self.assertRegex(summary, f"^{checked} of {len(files)} files; {failed} failed")

    def test_a_file_is_checked_again_when_it_or_the_configuration_changes(self) -> None:
        files = {"a/one.cc": CLEAN, "a/two.cc": ""}
        self.check(files, checked=2, failed=0)
        self.check(files, checked=0, failed=0)
        self.check(files, checked=2, failed=0, everything=True)
        self.check(files | {"a/two.cc": "\n"}, checked=1, failed=0)
        self.write({".clang-tidy": (ROOT / ".clang-tidy").read_text() + "\n"})
        self.check(files, checked=2, failed=0)

    def test_the_results_of_another_version_do_not_count(self) -> None:
        files = {"a/one.cc": CLEAN}
        self.write(files)
        with mock.patch.object(tidy, "PROGRAM", "clang-tidy-21"):
            older = tidy.digests(self.root, list(files))
        self.write({tidy.RESULTS: f"a/one.cc {older['a/one.cc']}\n"})
        self.check(files, checked=1, failed=0)

    def test_a_finding_fails_every_run_also_in_a_test_or_an_unused_header(self) -> None:
        files = {"a/one.cc": CLEAN, "a/unused.h": MISNAMED, "tests/a/a_test.cc": MISNAMED}
        self.check(files, checked=3, failed=2)
        self.check(files, checked=2, failed=2)

    def test_the_analyzer_follows_paths_in_the_sources_of_a_unit(self) -> None:
        self.check({"a/one.cc": "int Read(int* p) { return p ? 0 : *p; }\n"}, checked=1, failed=1)
        self.assertIn("clang-analyzer-core.NullDereference", self.output.getvalue())

    def test_files_may_define_the_same_name_but_must_compile(self) -> None:
        self.check({"a/b/c/one.cc": CLEAN, "a/b/c/two.cc": CLEAN, "a/b/d/one.cc": "int = ;"}, checked=3, failed=1)


if __name__ == "__main__":
    unittest.main()
