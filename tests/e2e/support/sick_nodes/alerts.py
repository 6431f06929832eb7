"""Finds the shipped alerts that would fire if the cluster went on as it did between two scrapes.

Alerts wait for up to 15 minutes. So gauges keep their last value, counters keep their rate, and promtool evaluates
deploy/prometheus/alerts.yml on 20 minutes of such series.
"""

from __future__ import annotations

import json
import re
import subprocess
import time

from support.released import ROOT
from support.sick_nodes.rig import Rig

RULES = ROOT / "deploy/prometheus/alerts.yml"
MINUTES = 20
SHOWN_LABELS = ("instance", "provider", "cause", "entity")


class Scrape:
    def __init__(self, rig: Rig) -> None:
        self.at = time.monotonic()
        self.values: dict[tuple[str, str], float] = {}
        used = set(re.findall(r"aurora_\w+", RULES.read_text()))
        for node in rig.running():
            for address in (node.dataplane_ops, node.controlplane_ops):
                target = f'job="aurora",instance="{node.name}:{address[1]}"'
                page = node.request(address, "GET", "/metrics").body.decode()
                for name, labels, value in re.findall(r"^(\w+)(?:{(.*)})? (\S+)$", page, re.M):
                    if name in used:
                        self.values[name, f"{target},{labels}"] = float(value)


def firing(rig: Rig, before: Scrape, after: Scrape) -> list[str]:
    """Returns each alert as its name, followed by the values of its SHOWN_LABELS."""
    series = []
    for (name, labels), value in after.values.items():
        is_counter = name.endswith(("_total", "_bucket"))
        growth = value - before.values.get((name, labels), 0) if is_counter else 0
        per_minute = max(growth, 0) * 60 / (after.at - before.at)
        series.append({"series": f"{name}{{{labels}}}", "values": f"{value:f}+{per_minute:f}x{MINUTES}"})

    # The test expects no alert, so promtool prints those that fire.
    query = {"expr": 'ALERTS{alertstate="firing"}', "eval_time": f"{MINUTES}m", "exp_samples": []}
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [query]}
    path = rig.folder / "alerts_test.json"
    path.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [test]}))
    result = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True, timeout=120)
    output = result.stdout + result.stderr
    assert result.returncode == 0 or "got:" in output, output

    alerts = [dict(re.findall(r'(\w+)="([^"]*)"', one)) for one in re.findall(r"{(.*?)}", output.partition("got:")[2])]
    return sorted(" ".join(alert[name] for name in ("alertname", *SHOWN_LABELS) if name in alert) for alert in alerts)
