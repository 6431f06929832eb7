// Which guardrails and which workflow a request obeys.
#include "dataplane/guardrails/engine/policy.h"

#include <string>
#include <vector>

#include "tests/support/test.h"

namespace aurora::guard {
namespace {

GuardrailPtr Rule(std::string name, std::string user_path = "", int32_t order = 0, bool enabled = true) {
  auto out = std::make_shared<Guardrail>();
  out->name = std::move(name);
  out->user_path = std::move(user_path);
  out->order = order;
  out->enabled = enabled;
  out->patterns = {"x"};
  return out;
}

Workflow Scoped(std::string name, std::string provider, std::string model, std::string user_path) {
  Workflow out;
  out.name = std::move(name);
  out.provider = std::move(provider);
  out.model = std::move(model);
  out.user_path = std::move(user_path);
  out.guardrails = false;
  return out;
}

std::string Names(const Choice& choice) {
  std::string out;
  if (choice.plan != nullptr) {
    for (const GuardrailPtr& guardrail : choice.plan->guardrails) {
      out += (out.empty() ? "" : " ") + guardrail->name;
    }
  }
  return out;
}

}  // namespace

TEST_CASE("a person's path adds guardrails, but chooses no workflow") {
  const Policy policy({Rule("team", "/team"), Rule("ann", "/team/ann"), Rule("eve", "/other/eve")},
                      {Scoped("unguarded", "", "", "/team/ann")});
  CHECK(Names(policy.Find("/team", "", "", "/team/ann")) == "ann team");
  CHECK(Names(policy.Find("/team", "", "", "/team/bob")) == "team");
  CHECK(Names(policy.Find("/team", "", "", "/other/eve")) == "team");
}

TEST_CASE("a person's guardrails also check a request whose model is unknown") {
  Workflow of_model = Scoped("model", "openai", "gpt-4o", "");
  of_model.guardrails = true;
  of_model.refs = {"strict"};
  const Policy policy({Rule("ann", "/team/ann"), Rule("strict", "/unused")}, {of_model});
  CHECK(Names(*policy.FindForAnyModel("/team", "openai", "/team/ann")) == "ann strict");
  CHECK(Names(*policy.FindForAnyModel("/team", "openai", "/team/bob")) == "strict");
}

TEST_CASE("a workflow without a list runs the guardrails of each path except those that it exempts") {
  Workflow workflow = Scoped("exempting", "", "", "/team");
  workflow.guardrails = true;
  workflow.exempt = {"all", "deep", "unknown"};
  const Policy policy({Rule("all"), Rule("deep", "/team/a"), Rule("kept", "/team/a"), Rule("ann", "/team/ann")},
                      {workflow});
  CHECK(policy.Find("/team", "", "").plan == nullptr);
  CHECK(Names(policy.Find("/team/a/b", "", "")) == "kept");
  CHECK(Names(policy.Find("/team", "", "", "/team/ann")) == "ann");
  CHECK(Names(policy.Find("/other", "", "")) == "all");
}

TEST_CASE("without a workflow a request obeys the guardrails of its path and of all paths above, in order") {
  const Policy policy({Rule("all", "", 5), Rule("team", "/team", 1), Rule("root", "/", 7), Rule("deep", "/team/a/b"),
                       Rule("other", "/other"), Rule("off", "/team", 0, false)},
                      {});
  CHECK(Names(policy.Find("", "", "")) == "all root");
  CHECK(Names(policy.Find("/nobody", "", "")) == "all root");
  CHECK(Names(policy.Find("/team", "", "")) == "team all root");
  CHECK(Names(policy.Find("/team/a", "", "")) == "team all root");
  CHECK(Names(policy.Find("/team/a/b/c", "", "")) == "deep team all root");
  CHECK(Names(policy.Find("/teams", "", "")) == "all root");
  CHECK(policy.Find("/team", "", "").workflow == nullptr);
}

TEST_CASE("the plans of all paths share the compiled patterns of the paths above") {
  const Policy policy({Rule("all"), Rule("one", "/one"), Rule("two", "/two")}, {});
  const Plan* one = policy.Find("/one", "", "").plan;
  const Plan* two = policy.Find("/two", "", "").plan;
  REQUIRE(one->input.stages.size() == 2);
  CHECK(one->input.stages[0] == two->input.stages[0]);
  CHECK(one->input.stages[1] != two->input.stages[1]);
}

TEST_CASE("exactly one workflow applies: the deepest path, then provider and model, then provider, then all") {
  const Policy policy({},
                      {Scoped("global", "", "", ""), Scoped("p", "openai", "", ""), Scoped("pm", "openai", "gpt", ""),
                       Scoped("team", "", "", "/team"), Scoped("team p", "openai", "", "/team/x")});
  const auto name = [&](std::string_view path, std::string_view provider, std::string_view model) {
    return policy.Find(path, provider, model).workflow->name;
  };
  CHECK(name("", "openai", "gpt") == "pm");
  CHECK(name("/a/b", "openai", "gpt") == "pm");
  CHECK(name("", "openai", "other") == "p");
  CHECK(name("", "anthropic", "gpt") == "global");
  CHECK(name("/team", "openai", "gpt") == "team");
  CHECK(name("/team/x/y", "openai", "gpt") == "team p");
  CHECK(name("/team/x/y", "anthropic", "claude") == "team");
}

TEST_CASE("a workflow's list replaces the guardrails of the path, in the order of the list") {
  Workflow listed = Scoped("listed", "", "", "/listed");
  listed.guardrails = true;
  listed.refs = {"b", "a"};
  Workflow own = Scoped("own", "", "", "/own");
  own.guardrails = true;
  Workflow broken = Scoped("broken", "", "", "/broken");
  broken.guardrails = true;
  broken.refs = {"a", "gone"};
  const Policy policy({Rule("a", "/elsewhere"), Rule("b", "", 3), Rule("c")},
                      {listed, own, broken, Scoped("none", "", "", "/none")});
  CHECK(Names(policy.Find("/listed", "", "")) == "b a");
  CHECK(Names(policy.Find("/own/x", "", "")) == "c b");
  CHECK(policy.Find("/none", "", "").plan == nullptr);
  CHECK(policy.Find("/broken", "", "").plan->missing == "gone");
}

}  // namespace aurora::guard
