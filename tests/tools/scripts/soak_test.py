"""The soak run resumes where it stopped, and counts only complete passes."""

import math
import os
import unittest
from unittest import mock

import soak
from scratch import ROOT, RepositoryTest

HANGS = "tail -f /dev/null"
FIGURES = f"{soak.EVIDENCE}/figures.txt"


class Soak(RepositoryTest):
    def rows(self, timeout: float = 5, builds: str = "", **commands: str) -> str:
        lines = [f"{key},{timeout},{builds},a row,echo {key} >>build/ran; {text}\n" for key, text in commands.items()]
        return self.commit({soak.ROWS: "header\n" + "".join(lines), FIGURES: "old"})

    def run_rows(self, *ids: str, minutes: float = math.inf, since: str | None = None) -> tuple[int, list[str]]:
        """Returns the exit code and the rows that started."""
        self.write({"build/ran": ""})
        return soak.run(self.root, ids, minutes, since), (self.root / "build/ran").read_text().split()

    def states(self) -> list[str]:
        return list(map(soak.Results(self.root, None).state, soak.read_rows(self.root)))

    def test_a_second_run_does_only_what_has_not_passed(self) -> None:
        commit = self.rows(a="true", b="false | cat", c="echo 1,2")
        self.assertEqual(self.run_rows("a", "b"), (1, ["a", "b"]))
        self.assertIn(f"\na,passed,{commit},", (self.root / soak.RESULTS).read_text())
        self.commit({})
        self.assertEqual(self.run_rows(), (1, ["c", "b"]))
        self.assertEqual(self.run_rows("a*", "c"), (0, ["c"]))

    def test_a_run_keeps_the_results_of_another_one_beside_it(self) -> None:
        commit = self.rows(a="true", b="true")
        earlier = soak.Results(self.root, None)
        self.run_rows("a")
        earlier.store(soak.Result("b", "passed", commit, "", 1, soak.read_rows(self.root)[1].digest()))
        self.assertEqual(self.states(), ["passed", "passed"])

    def test_a_skip_is_no_pass(self) -> None:
        self.rows(
            code="exit 77",
            some="echo 3 passed, 1 skipped in 2.0s",
            every="echo 10 skipped in 0.1s",
            ctest="echo '1/1 Test #1: a ...***Skipped 0.1 sec'",
            none="echo 3 passed, 0 failed, 0 skipped",
        )
        self.assertEqual(self.run_rows()[0], 77)
        self.assertEqual(self.states(), [*["skipped"] * 4, "passed"])

    def test_a_skipped_row_records_its_reason(self) -> None:
        reasons = {
            'echo starting; echo "no $PWD/qemu, skipped" >&2; exit 77': "no qemu, skipped",
            r"printf 'SKIPPED [1] a: no IPv6\nSKIPPED [2] b: not root\n3 skipped in 1s'": "a: no IPv6; b: not root",
            r"printf '***Skipped\n\t 7 - kubelet (Skipped)\ndone'": "kubelet (Skipped)",
            "exit 77": "the command gave no reason",
            "echo passed": "",
        }
        self.rows(**dict(zip("abcde", reasons, strict=True)))
        self.run_rows()
        results = soak.Results(self.root, None)
        self.assertEqual([results.last(row).reason for row in soak.read_rows(self.root)], list(reasons.values()))

    def test_a_pass_on_other_code_counts_only_on_request(self) -> None:
        first = self.rows(a="true")
        self.run_rows()
        second = self.commit({"code": "new"})
        self.assertEqual(self.states(), ["outdated"])
        self.assertEqual(self.run_rows(since=first), (0, []))
        self.assertEqual(self.run_rows(since=second), (0, ["a"]))

    def test_a_shortened_or_uncommitted_run_does_not_count_later(self) -> None:
        self.rows(a="echo ${SOAK_EXAMPLE:-5}", b="true")
        with mock.patch.dict(os.environ, SOAK_EXAMPLE="1"):
            self.run_rows("a")
        self.write({"code": "new"})
        self.run_rows("b")
        self.assertEqual(self.states(), ["missing", "outdated"])

    def test_a_pass_after_a_failure_is_flaky_until_the_code_changes(self) -> None:
        self.rows(a="! mkdir build/once")
        self.assertEqual([self.run_rows()[0] for _ in range(3)], [1, 1, 1])
        self.assertEqual(self.states(), ["flaky"])
        self.commit({"code": "fixed"})
        self.assertEqual(self.run_rows(), (0, ["a"]))

    def test_a_timeout_fails_the_row_and_ends_its_children(self) -> None:
        self.rows(timeout=0.005, a=f"flock build/lock {HANGS} & wait")
        self.assertEqual(self.run_rows()[0], 1)
        self.assertEqual(self.states(), ["timeout"])
        self.call("flock", "--timeout", "30", "build/lock", "true")

    def test_the_end_of_the_budget_is_no_failure(self) -> None:
        self.rows(a=HANGS, b="true")
        self.assertEqual(self.run_rows(minutes=0.01)[0], 77)
        self.assertEqual(self.states()[1], "missing")

    def test_a_row_that_is_known_to_exceed_the_budget_does_not_start(self) -> None:
        commit = self.rows(a="true", b="true")
        digest = soak.read_rows(self.root)[0].digest()
        soak.Results(self.root, None).store(soak.Result("a", "unfinished", commit, "", 100, digest))
        self.assertEqual(self.run_rows(minutes=3), (77, ["b"]))
        self.assertEqual(self.run_rows(minutes=4), (0, ["a"]))

    def test_only_a_pass_replaces_evidence(self) -> None:
        self.rows(a=f"printf new >{FIGURES}", b=f"printf half >{FIGURES}; false")
        self.run_rows()
        self.assertEqual((self.root / FIGURES).read_text(), "new")

    def test_a_row_does_not_run_if_its_build_fails(self) -> None:
        self.rows(builds="release", a="true")
        self.assertEqual(self.run_rows(), (1, []))

    def test_unknown_and_repeated_ids_are_rejected(self) -> None:
        self.rows(a="true")
        self.assertRaisesRegex(SystemExit, "no row has the id 'b'", self.run_rows, "b")
        self.write({soak.ROWS: "header\n" + "a,1,,a row,true\n" * 2})
        self.assertRaisesRegex(SystemExit, "soak.csv:3", self.run_rows)

    def test_the_real_rows_are_valid_and_hide_no_skip(self) -> None:
        commands = "\n".join(row.command for row in soak.read_rows(ROOT))
        self.call("bash", "-n", "-c", commands)
        self.assertNotRegex(commands, r"\|\| (?!exit;)")

    def test_commands_that_run_together_overlap_and_hide_neither_a_failure_nor_a_skip(self) -> None:
        together = f"{ROOT}/tests/together"
        self.rows(
            timeout=1,
            overlap=f"mkfifo build/pipe && {together} 'cat build/pipe' 'echo >build/pipe'",
            failure=f"{together} 'exit 77' 'false | cat' 'exit 77' true",
            skip=f"{together} 'exit 77' true",
            report=f"{together} true 'echo 1 passed, 2 skipped'",
        )
        self.run_rows()
        self.assertEqual(self.states(), ["passed", "failed", "skipped", "skipped"])


if __name__ == "__main__":
    unittest.main()
