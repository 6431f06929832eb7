"""The verdict of tools/bench --release."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))
from regressions import Regressions


def exit_code(costs):
    regressions = Regressions("0.6.0")
    regressions.add("load", costs, [100] * len(costs))
    return regressions.report()


class RegressionsTest(unittest.TestCase):
    def test_a_steady_loss_fails_despite_one_lucky_round(self):
        self.assertEqual(exit_code([110] * 14 + [80]), 1)

    def test_noise_and_gains_pass(self):
        self.assertEqual([exit_code(costs) for costs in ([90, 130] * 7 + [130], [103] * 15, [70] * 15)], [0, 0, 0])

    def test_a_figure_without_rounds_is_judged_too(self):
        self.assertEqual([exit_code([104]), exit_code([120])], [0, 1])


if __name__ == "__main__":
    unittest.main()
