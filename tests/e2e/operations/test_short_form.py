"""The short form of `policy`, the mistakes that people make in the file, and its JSON Schema."""

from __future__ import annotations

import json
import re
from pathlib import Path

import jsonschema
import pytest
import yaml
from support.manual import ROOT, blocks
from support.node import Node, request

from operations import test_run
from operations.test_one_file import GUIDE, KEYS, STATE, Run, aurora, await_ready, guide_with

home, run = test_run.home, test_run.run
[README] = blocks(ROOT / "README.md", "yaml")
BUDGET = '{kind: Budget, name: "path:/search@month", spec: {limit_usd: 500}}'
TEAM = "{kind: Team, name: /search, spec: {budget_usd: 500}}"


def forms_of(text: str) -> dict[str, bytes]:
    return {
        "crlf": text.replace("\n", "\r\n").encode(),
        "bom": text.encode("utf-8-sig"),
        "utf-16": text.encode("utf-16"),
        "tabs": re.sub(r"(?m)^(  )+", lambda m: "\t" * (len(m[0]) // 2), text).encode(),
        "no-break spaces": text.replace(" ", "\u00a0").encode(),
        "other case": text.replace("teams:", "Teams:").replace("keys:", "AUTH_KEYS:").encode(),
        "paths": text.replace("search", "/search").encode(),
        "sorted blocks": yaml.safe_dump(yaml.safe_load(text)).encode(),
        "json": json.dumps(yaml.safe_load(text), indent=2).encode(),
    }


def validate(folder: Path, text: str) -> tuple[int, list[str]]:
    (folder / "f.yaml").write_text(text)
    checked = aurora(folder, "ctl", "config", "validate", "-f", "f.yaml", **KEYS)
    return checked.returncode, checked.stderr.splitlines()


def test_the_example_serves_and_equals_its_documents_however_it_is_saved(run: Run, home: str, shared: Node) -> None:
    openai, anthropic = f"http://{shared.host}:9400/v1", f"http://{shared.host}:9400"
    short = README.replace("openai: {", f'openai: {{base_url: "{openai}", ').replace("gpt-6-sol", "demo")
    short = short.replace("anthropic: {", f'anthropic: {{base_url: "{anthropic}", ')
    documents = guide_with(openai, anthropic).replace("gpt-6-sol", "demo").replace(BUDGET, TEAM)

    Path(home, "aurora.yaml").write_text(short)
    gateway = run("--config", "aurora.yaml", **KEYS)
    await_ready(gateway)
    body = {"model": "chat", "messages": [{"role": "user", "content": "hello"}]}
    headers = {"authorization": f"Bearer {Path(home, STATE, 'keys/app.key').read_text()}"}
    assert request((gateway.host, 8080), "POST", "/v1/chat/completions", body, headers).status == 200

    for form, saved in (forms_of(short) | {"documents": documents.encode()}).items():
        Path(home, "saved.yml").write_bytes(saved)
        diff = aurora(home, "ctl", "diff", "-f", "saved.yml", **KEYS)
        assert diff.returncode == 0, form + diff.stdout + diff.stderr

    Path(home, "zeros.yaml").write_text(short.replace("{team: search}", "{team: search, owner: 004711}"))
    assert "-> 004711" in aurora(home, "ctl", "diff", "-f", "zeros.yaml", **KEYS).stdout
    Path(home, "wrong.yaml").write_text(short.replace("budget_usd", "budget").replace("team:", "models:"))
    first, second = aurora(home, "ctl", "apply", "-f", "wrong.yaml", **KEYS).stderr.splitlines()
    assert "line 8: Team /search: budget: no such field, did you mean budget_usd" in first
    assert "line 10: AuthKey app: models: no such field, did you mean allowed_models?; nothing was applied" in second

    Path(home, "more.yaml").write_text("policy: {aliases: {fast: {strategy: latency, targets: [openai/a, openai/b]}}}")
    assert "nothing is pruned" in aurora(home, "ctl", "apply", "-f", "more.yaml").stderr
    assert request((gateway.host, 8080), "POST", "/v1/chat/completions", body, headers).status == 200
    targets = json.loads(aurora(home, "ctl", "-o", "json", "aliases", "get", "fast").stdout)["targets"]
    assert [target.get("order", 0) for target in targets] == [0, 0]

    Path(home, "more.yaml").write_text(short[: short.index("  providers")] + short[short.index("  teams") :])
    assert "nothing is pruned" in aurora(home, "ctl", "apply", "-f", "more.yaml").stderr
    Path(home, "more.yaml").write_text(short[: short.index("  guardrails")])
    assert "deleted" in aurora(home, "ctl", "apply", "-f", "more.yaml", **KEYS).stdout

    Path(home, "aurora.yaml").write_text(MISTAKES)
    printed = aurora(home, "reload").stderr
    assert [pattern for pattern in EXPECTED if not re.search(pattern.replace("f.yaml", "aurora.yaml"), printed)] == []
    Path(home, "wrong.yaml").write_text(short.replace("budget_usd", "budget").replace("keys:", "api_keys:"))
    assert len(aurora(home, "ctl", "diff", "-f", "wrong.yaml", **KEYS).stderr.splitlines()) == 2


MISTAKES = """\
server:
  port: 8080
log_level: debug
teams: {a: {budget_usd: 1}, b: {budget_usd: 2}}
policy:
  providers:
    openai: {api_key: env:UNSET, api_base: "http://a", timeout: 30}
    openai-azure: {api_key: sk-literal-0123456789abcdef, url: "http://a"}
  aliases:
    chat: {targets: [{model: a, wieght: 3}, {modle: b}]}
  virtual_keys: {b: {rpm: 5}}
  keys:
    app:
      allowed_models:
        # - gpt-4o
      max_budget: 5
  budgets:
    search: {limit_usd: 5}
  models:
    - name: x
  cache: {ttl: 5s, enabled: true}
  budget_usd: 5000
"""
EXPECTED = [
    "server.port: no such key, did you mean server.listen.*f.yaml:2",
    "log_level: no such key, did you mean log.level.*f.yaml:3",
    "teams: is policy and not a setting; move it below `policy:`.*f.yaml:4",
    'line 7: Provider openai: .*"UNSET" is not set',
    "line 7: Provider openai: api_base: no such field, did you mean base_url",
    "line 7: Provider openai: timeout: no such field; write `timeouts: ",
    "line 8: Provider openai-azure: its name is no provider type, so add `type`",
    "line 8: Provider openai-azure: url: no such field, did you mean base_url",
    r"line 10: Alias chat: targets\[0\].wieght: no such field, did you mean weight",
    r"line 10: Alias chat: targets\[1\].modle: no such field, did you mean model",
    "line 11: policy.virtual_keys: no such section, did you mean keys",
    "line 14: AuthKey app: allowed_models: has no value, which allows every model",
    "line 16: AuthKey app: max_budget: no such field; .*`key:NAME@month",
    "line 18: Budget search: name: .*`path:/TEAM@month`",
    "line 19: policy.models: want one `NAME: ",
    "line 21: policy.cache: is a section of settings.*max_bytes",
    "line 22: policy.budget_usd: no such section; .*path:/@month",
    "line 11: AuthKey b: rpm: no such field; write `rate_limits: ",
]


@pytest.mark.parametrize("command", ["ctl config validate -f", "run --config"])
def test_all_mistakes_are_reported_at_once_and_no_follow_up(tmp_path: Path, command: str) -> None:
    (tmp_path / "f.yaml").write_text(MISTAKES)
    done = aurora(tmp_path, *command.split(), "f.yaml", **KEYS)
    assert done.returncode != 0 and "sk-literal" not in done.stderr
    assert [pattern for pattern in EXPECTED if not re.search(pattern, done.stderr)] == [], done.stderr
    assert len(done.stderr.splitlines()) == len(EXPECTED), done.stderr


def test_the_advice_for_fields_of_other_gateways_is_valid(tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("of-the-client")
    text = f"""
server: {{public_url: "https://ai.example.com"}}
cache: {{max_bytes: 256MiB, ttl: 1h}}
admin:
  oidc: {{issuer: "https://id.example.com", client_id: a, client_secret_file: {tmp_path}/secret, roles: [ops=admin]}}
"""
    text += """
policy:
  providers:
    openai:
      credentials: [{api_key: env:OPENAI_API_KEY}, {api_key: env:ANTHROPIC_API_KEY}]
      timeouts: {total_ms: 60000}
      resilience: {max_retries: 3}
      headers: [{name: OpenAI-Organization, value: org}]
    ollama:
  capacities: {quota: {models: [openai/*], requests_per_minute: 500}}
  aliases:
    one: openai/gpt-4o
    cheap: {strategy: cost, targets: [openai/gpt-4o, ollama/llama3]}
    tuned: {targets: [{model: openai/gpt-4o, weight: 70, timeout_ms: 30000, extra_body: {temperature: 0.2}}]}
  keys:
    app: {team: search, rate_limits: {requests_per_minute: 60, tokens_per_minute: 100000}, expires_at: 2099-12-31}
  budgets:
    key:app@month: {limit_usd: 50}
    path:/search@day: {limit_usd: 20, alert_percent: 90}
    path:/@month: {limit_usd: 5000}
    path:/search/ann@example.com@month: {limit_usd: 100}
  model_overrides: {openai/o1: {enabled: false}}
  model_budgets: {path:/@openai: {models: [openai/*], period: month, limit_usd: 500}}
  rate_limits: {path:/search: {requests_per_minute: 60, concurrent_requests: 10}, path:/: {requests_per_minute: 600}}
  guardrails:
    tone: {type: system_prompt, config: {text: Be brief.}}
    size: {type: length_limit, config: {max_characters: 100000}}
    words: {type: regex_block, team: search, config: {patterns: [secret], case_insensitive: true}}
  workflows: {/: {features: {audit: true}}, "/#/search": {features: {audit: false}}}
  webhooks: {alerts: {url: "https://hooks.slack.com/services/x", format: slack}}
  mcp_servers:
"""
    code, lines = validate(tmp_path, text)
    assert code == 0, lines


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        ("keys: {app: {}}\n", "line 1: keys is ignored; move it below `policy:`"),
        (README.replace("team: search", "team: sales"), 'line 10: the team "sales" is not among `teams`'),
        (README.replace("env:OPENAI", "OPENAI"), "line 3: api_key looks like the name of a variable"),
        (README.replace("  teams:", "    fallbacks: [openai/a]\n  teams:"), "line 7: Alias fallbacks: .*indentation"),
    ],
    ids=["outside policy", "other team", "no env", "indentation"],
)
def test_a_file_whose_meaning_is_in_doubt_is_valid_with_a_warning(tmp_path: Path, text: str, warning: str) -> None:
    code, lines = validate(tmp_path, text)
    assert code == 0 and any(re.search(f"warning: f.yaml: {warning}", line) for line in lines), lines


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (
            "policy:\n- kind: AuthKey\n  name: a\n  spec:\n    allowed_models:\n    # - b\n",
            "line 5: .*allows every model",
        ),
        ("policy:\n  keys:\n    a:\n    allowed_models:\n    # - b\n", "line 4: .*indent it below its entity"),
        (README.replace("team: search", "team: serach"), "line 10: .*write /search"),
    ],
    ids=["empty list", "misplaced list", "misspelt team"],
)
def test_a_file_that_would_widen_access_is_invalid(tmp_path: Path, text: str, error: str) -> None:
    code, lines = validate(tmp_path, text)
    assert code != 0 and any(re.search(f"f.yaml: {error}", line) for line in lines), lines


def test_the_schema_accepts_the_examples_and_rejects_mistakes(tmp_path: Path, shared: Node) -> None:
    schema = json.loads(aurora(tmp_path, "ctl", "config", "schema").stdout)
    assert request(shared.rest, "GET", "/admin/api/v1/settings.schema.json").json() == schema
    jsonschema.Draft202012Validator.check_schema(schema)
    validator = jsonschema.Draft202012Validator(schema)

    starter = aurora(tmp_path, "init", "-o", "-", **KEYS).stdout
    examples = [
        README,
        GUIDE,
        starter,
        re.sub("(?m)^    # ", "    ", starter),
        "server.listen: ':1'\nadmin: {master_key_file: f}",
    ]
    for text in (*examples, *blocks(ROOT / "docs/reference/one-file.md", "yaml")):
        validator.validate(yaml.safe_load(text))
    for old, new in [
        ("teams:", "temas:"),
        ("budget_usd", "budget"),
        ("sensitive_data", "pii"),
        ("policy:", "port: 1\npolicy:"),
    ]:
        assert not validator.is_valid(yaml.safe_load(README.replace(old, new))), new
