"""tools/test counts what the real CTest reports."""

import subprocess
import tempfile
import unittest
from pathlib import Path

import junit


def run_ctest(*lines):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "CTestTestfile.cmake").write_text("\n".join(lines))
        report = Path(folder, "report.xml")
        done = subprocess.run(["ctest", "--output-junit", report], cwd=folder, capture_output=True, check=False)
        return junit.count(report, done.returncode)


class Counts(unittest.TestCase):
    def test_a_run_without_a_failure_counts_as_passed(self):
        self.assertEqual(run_ctest("add_test(a true)", "add_test(b true)"), {"passed": 2})

    def test_each_outcome_is_counted(self):
        skipped = ('add_test(c sh -c "exit 77")', "set_tests_properties(c PROPERTIES SKIP_RETURN_CODE 77)")
        counts = run_ctest("add_test(a true)", "add_test(b false)", *skipped)
        self.assertEqual(counts, {"passed": 1, "failed": 1, "skipped": 1})

    def test_a_test_whose_program_is_missing_has_failed(self):
        counts = run_ctest("add_test(a true)", "add_test(b false)", "add_test(c ./not-built)")
        self.assertEqual(counts, {"passed": 1, "failed": 2})

    def test_a_disabled_test_has_not_passed(self):
        counts = run_ctest("add_test(a true)", "add_test(b true)", "set_tests_properties(b PROPERTIES DISABLED ON)")
        self.assertEqual(counts, {"passed": 1, "skipped": 1})

    def test_a_run_without_tests_has_failed(self):
        self.assertEqual(run_ctest(), {"failed": 1})

    def test_a_run_without_a_report_has_failed(self):
        self.assertEqual(junit.count(Path("/nonexistent/report.xml"), 0), {"failed": 1})
        self.assertEqual(junit.count(Path("/dev/null"), 0), {"failed": 1})


if __name__ == "__main__":
    unittest.main()
