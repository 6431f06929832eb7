// An explanation as JSON.
#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/proxy/explain/explain.h"

namespace aurora::explain {
namespace {

// How many loops see an open circuit there.
std::string OpenElsewhere(const std::vector<Explanation>& loops, const Target& target) {
  const auto open = std::count_if(loops.begin(), loops.end(), [&target](const Explanation& loop) {
    return std::any_of(loop.targets.begin(), loop.targets.end(), [&target](const Target& other) {
      return other.open && other.provider == target.provider && other.model == target.model;
    });
  });
  return open == 0 || open == std::ssize(loops)
             ? ""
             : "; its circuit is open on " + std::to_string(open) + " of " + std::to_string(loops.size()) + " loops";
}

void WriteNames(std::string_view member, const std::vector<std::string>& names, memory::Arena& arena,
                dialect::JsonWriter& writer) {
  writer.Array(member);
  for (const std::string& name : names) {
    writer.Text(dialect::Escape(name, arena));
  }
  writer.EndArray();
}

}  // namespace

std::string JsonOf(const std::vector<Explanation>& loops) {
  if (loops.empty()) {
    return "{}";
  }
  std::string out;
  memory::Arena arena;
  dialect::JsonWriter writer(out);
  const auto text = [&](std::string_view name, std::string_view value) {
    writer.Text(name, dialect::Escape(value, arena));
  };
  const Explanation& first = loops.front();
  writer.Object();
  text("result", first.result);
  writer.Number("status", first.status);
  text("code", first.code);
  text("auth_key_id", first.auth_key_id);
  text("auth_key_name", first.auth_key_name);
  text("user_path", first.user_path);
  text("model", first.model);
  if (!first.alias.empty()) {
    text("alias", first.alias);
  }
  if (!first.alias_rule.empty()) {
    text("alias_rule", first.alias_rule);
  }
  text("workflow", first.workflow);
  WriteNames("guardrails", first.guardrails, arena, writer);
  writer.Array("targets");
  for (const Target& target : first.targets) {
    writer.Object();
    text("provider", target.provider);
    text("model", target.model);
    writer.Number("place", target.place);
    text("reason", target.reason + OpenElsewhere(loops, target));
    writer.EndObject();
  }
  writer.EndArray().Array("limits");
  for (const Limit& limit : first.limits) {
    writer.Object();
    text("scope", limit.scope);
    text("unit", limit.unit);
    text("window", limit.window);
    writer.Number("max", limit.max).Number("left", limit.left).EndObject();
  }
  writer.EndArray();
  text("cost_source", first.cost_source);
  writer.Number("input_tokens_estimate", first.input_tokens);
  writer.Number("input_nano_usd_estimate", first.input_nano_usd);
  text("changed_body", first.changed_body);
  if (!first.omitted_headers.empty()) {  // The control plane of 0.6.0 rejects this member.
    WriteNames("omitted_headers", first.omitted_headers, arena, writer);
  }
  if (!first.findings.empty()) {
    writer.Array("findings");
    for (size_t i = 0; i < first.findings.size(); ++i) {
      const model::Finding finding = first.findings[i];
      writer.Object();
      text("guardrail", finding.guardrail);
      text("rule", finding.rule);
      text("effect", model::kEffectNames[static_cast<size_t>(finding.effect)]);
      text("position", finding.Position());
      writer.Bool("monitored", finding.monitored).EndObject();
    }
    writer.EndArray();
  }
  writer.EndObject();
  return out;
}

}  // namespace aurora::explain
