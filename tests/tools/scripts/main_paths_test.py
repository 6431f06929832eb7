"""tools/test runs an end-to-end test of every feature."""

import unittest
from pathlib import Path

E2E = Path(__file__).resolve().parents[2] / "e2e"
NEED_A_BROWSER = {"dashboard"}


class MainPathsTest(unittest.TestCase):
    def test_every_folder_with_tests_has_a_main_path(self):
        lines = (E2E / "main_paths.txt").read_text().splitlines()
        listed = {line.partition("/")[0] for line in lines if not line.startswith("#")}
        self.assertEqual(listed | NEED_A_BROWSER, {path.parent.name for path in E2E.glob("*/test_*.py")})

    def test_every_long_test_exists_and_is_no_main_path(self):
        main_paths = set((E2E / "main_paths.txt").read_text().splitlines())
        for line in (E2E / "long_tests.txt").read_text().splitlines():
            if not line.startswith("#"):
                file, _, name = line.partition("[")[0].partition("::")
                self.assertIn(f"def {name}(", (E2E / file).read_text())
                self.assertFalse({file, f"{file}::{name}"} & main_paths, line)


if __name__ == "__main__":
    unittest.main()
