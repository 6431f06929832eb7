"""Every rule of tools/lint finds a violation planted in a scratch tree."""
import os
import shutil
import subprocess
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
HEAD = "// A header.\n#pragma once\n"
# 12 methods, one of each form, among members that are none.
MEMBERS = """
 public:
  explicit A(int a) : a_{a}, b_(1'000) { if (a < 2) { f('}'); } }
  ~A() override;
  A(const A&) = delete;
  A& operator=(const A&) = delete;
  bool operator<(const A&) const;
  int operator()(int) const { return 1; }
  explicit operator bool() const;
  template <class T, class U = std::pair<int, int>>
  [[nodiscard]] static std::function<void(T)> Make(U u = {});
  auto size() const -> size_t { return a_; }
  decltype(a_) Get() const;
  void Get(const char* text = "); void f(");
  virtual void Run() = 0;
  friend bool operator==(const A&, const A&) { return true; }
  using Callback = void (*)(int);
  static_assert(sizeof(int) == 4);
  enum class Kind : uint8_t { kOne = f(1) };
  // void Commented();
 private:
  std::function<void(int)> callback_{[this](int) { Run(); }};
  void (*pointer_)(int);
  alignas(64) int a_ = f(1) < 2;
  int b_ ABSL_GUARDED_BY(mutex_);
"""


def methods(count):
    return "".join(f"  void M{i}();\n" for i in range(count))


def class_of(count, nested=0):
    inner = f"  struct Inner {{\n{methods(nested)}  }};\n"
    return f"namespace n {{\nclass A final : public B<int> {{{MEMBERS}{inner}{methods(count - 12)}}};\n}}\n"


def timed(*lines, marker=""):
    return f"{marker}def test_a():\n    began = time.monotonic()\n" + "".join(f"    {line}\n" for line in lines)


PLANTED = {
    "tests/e2e/a/test_a.py": (timed("assert ok and 1 < time.monotonic() - began < 5"), "an upper bound"),
    "tests/e2e/a/test_b.py": (timed("took.append((time.monotonic() - began) * 1000)", "assert took[98] < 9"), "an upper bound"),
    "tests/e2e/a/test_c.py": (timed("ended = time.time()", "worst = max(0, ended - began)", "assert 2 >= worst"), "an upper bound"),
    "tests/e2e/a/test_d.py": (timed("until(done, 'done', 5)"), "a deadline under 30 s"),
    "tests/deploy/test_e.py": (timed("eventually(count, 1, seconds=8)"), "a deadline under 30 s"),
    "shared/base/member.cc": ('auto calls = message["tool_calls"];\n', "spells the protocol member tool_calls"),
    "dataplane/proxy/exchange/a.h": (HEAD + '#include "controlplane/policy/store/store.h"\n', "may not use controlplane/policy/store"),
    "dataplane/proxy/exchange/stages/b.h": (HEAD + '#include "dataplane/proxy/exchange/stages/c.h"\nclass B {\n};\n', "uses the stage"),
    "dataplane/proxy/exchange/stages/c.h": (HEAD + "class C {\n  Next Run() { return B(client_).Run(); }\n};\n", "uses the stage"),
    "dataplane/proxy/exchange/part.cc": ("void F() { C::Run(); }\n", "uses the stage"),
    "dataplane/routing/auth/b.h": (HEAD + "#include <mutex>\n", "<mutex> in a pure module"),
    "dataplane/http/payload/c.cc": ("int64_t t = std::chrono::steady_clock::now();\n", "a clock"),
    "dataplane/server/downstream/d.cc": ("#include <sqlite3.h>\n", "<sqlite3.h> belongs to"),
    "shared/base/e.h": ("#pragma once\n", "no header comment"),
    "shared/base/f.h": ("// A header.\n", "no #pragma once"),
    "shared/base/g.cc": ("// " + "TO" + "DO later\n", "a promise for later"),
    "shared/base/i.cc": ("// " + "y" * 130 + "\n", "133 columns"),
    "shared/base/j.cc": ("  throw 1;\n", "no throw"),
    "shared/base/k.cc": ("  co_await x;\n", "no coroutines"),
    "dataplane/cache/a.cc": ("switch (p) {\n  case model::Dialect::kChat: {\n    f('{');\n  }\n  default:\n    g();\n}\n", "has a default"),
    "dataplane/cache/b.cc": ("switch (r) {\n  default:\n  case routes::Action::kNone:\n    g();\n}\n", "has a default"),
    "docs/m.md": ("# A\n[gone](n.md)\n", "links to n.md"),
    "docs/o.md": ("# A\n[a](#a) [web](https://example.net) [b](m.md#b)\n", "links to #b, which is no heading of docs/m.md"),
    "shared/base/q.h": (HEAD + "// Source: docs/gone.md.\n", "cites docs/gone.md"),
    "shared/base/r.h": (HEAD + "int x;  // see store/gone.h\n", "cites store/gone.h"),
    "shared/base/s.h": (HEAD + "// Source: docs/m.md#b.\n", "cites #b, which is no heading of docs/m.md"),
    "shared/base/t.h": (HEAD + "// Source: product " + "contract.\n", "leads nowhere"),
    "shared/base/u.h": (HEAD + "// See m.md " + "section 3.\n", "leads nowhere"),
    "shared/base/v.cc": ("f();  // [" + "A11]\n", "leads nowhere"),
    "shared/base/w.cc": ("f();  // rule A12\n", "cites A12"),
    "docs/x.md": ("# A\n`shared/base/gone.cc`\n", "cites shared/base/gone.cc"),
    "dataplane/unheard/l.cc": ('#include "shared/base/check.h"\n', "not in tools/lint"),
}
# These are reported, and do not fail the check.
WARNED = {
    "shared/base/large.h": (HEAD + class_of(61), "warning: A has 61 methods"),
    "shared/base/nested.cc": (class_of(12, nested=61), "warning: A::Inner has 61 methods"),
    "shared/base/outside.cc": (f"struct A::B {{\n{methods(61)}}};\n", "warning: A::B has 61 methods"),
    "shared/base/h.cc": ("x\n" * 600, "warning: 601 lines"),
}
# Nothing is found here.
CLEAN = {
    "tests/e2e/a/test_lower.py": timed("took = time.monotonic() - began", "assert took > 1 and 60 - took <= wait < 62",
                                       "assert count <= took // 60", "assert expiry - time.time() < 9",
                                       "until(done, 'done', 30)", "eventually(count, 1)"),
    "tests/e2e/a/test_long.py": timed("assert time.monotonic() - began < 5", marker="@pytest.mark.long\n"),
    "tests/e2e/a/soak_a.py": timed("assert time.monotonic() - began < 5"),
    "dataplane/proxy/exchange/exchange.cc": '#include "dataplane/proxy/exchange/stages/b.h"\nB b;\nC c;\n',
    "dataplane/proxy/exchange/stages/b.cc": '#include "dataplane/proxy/exchange/stages/b.h"\nvoid B::F(other::C c);  // C\n',
    "shared/base/full.h": HEAD + class_of(60, nested=60),
    "tests/support/large.cc": class_of(61),
    "dataplane/cache/c.cc": "switch (p) {\n  case Protocol::kChat:\n    switch (status) {\n      default:\n        g();\n    }\n}\n",
    "docs/rules.md": "# The rules\n- **A11. One.** `e.h`, [A](m.md#a)\n\n| I3 | two |\n",
    "shared/base/y.h": HEAD + "// Source: docs/rules.md#the-rules, rule A11; e.h, shared/base/e.h. I3 holds. https://a.example/b.md\n",
}


def check(planted, code):
    """Returns True if the linter reports each planted file and no clean one, and exits with `code`."""
    scratch = tempfile.mkdtemp(prefix="aurora-lint-")
    try:
        os.makedirs(f"{scratch}/tools")
        for name in ("lint", "class_sizes.py", "clock_bounds.py", "protocol_members.py"):
            shutil.copy(f"{ROOT}/tools/{name}", f"{scratch}/tools/{name}")
        subprocess.run(["git", "init", "-q"], cwd=scratch, check=True)
        clean = CLEAN if code else {}  # They cite planted files.
        for path, text in [(p, text) for p, (text, _) in planted.items()] + list(clean.items()):
            os.makedirs(os.path.dirname(f"{scratch}/{path}"), exist_ok=True)
            with open(f"{scratch}/{path}", "w", encoding="utf-8") as f:
                f.write(text)
        r = subprocess.run([sys.executable, f"{scratch}/tools/lint"], capture_output=True, text=True)
        missed = [p for p, (_, want) in planted.items() if not any(l.startswith(p) and want in l for l in r.stdout.split("\n"))]
        wrong = [l for l in r.stdout.split("\n") if l.startswith(tuple(CLEAN))]
        print(r.stdout)
        print(f"planted {len(planted)}, missed {missed}, found in clean files {wrong}, exit {r.returncode}")
        return not missed and not wrong and r.returncode == code
    finally:
        shutil.rmtree(scratch)


if __name__ == "__main__":
    sys.exit(0 if all([check(PLANTED, code=1), check(WARNED, code=0)]) else 1)
