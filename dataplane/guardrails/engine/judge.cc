#include "dataplane/guardrails/engine/judge.h"

#include <algorithm>
#include <span>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/headers/target.h"
#include "dataplane/http/routes/route_info.h"
#include "shared/provider/types.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kPlace = "{{text}}";

// Null: no provider has an enabled model of this name. A judge never uses the credential of a client.
const model::Model* FindServed(const model::Catalog& catalog, std::string_view name) {
  const auto enabled = [&catalog](uint32_t index) {
    const model::Model& model = catalog.models[index];
    return model.enabled && !catalog.providers[model.provider_index].client_credential;
  };
  if (const auto found = catalog.model_by_qualified_name.find(name); found != catalog.model_by_qualified_name.end()) {
    return enabled(found->second) ? &catalog.models[found->second] : nullptr;
  }
  const auto named = catalog.models_by_name.find(name);
  if (named == catalog.models_by_name.end()) {
    return nullptr;
  }
  const auto first = std::find_if(named->second.begin(), named->second.end(), enabled);
  return first == named->second.end() ? nullptr : &catalog.models[*first];
}

struct JudgeModel {
  const model::Provider* provider = nullptr;  // null: no provider serves it
  std::string_view upstream_id = {};
  const model::Model* listed = nullptr;
};

// As for a client, "provider/model" need not be listed, unless the provider is restricted to its `models`.
JudgeModel FindTarget(const model::Catalog& catalog, std::string_view name) {
  if (const model::Model* const listed = FindServed(catalog, name)) {
    return {&catalog.providers[listed->provider_index], listed->upstream_id, listed};
  }
  const size_t slash = name.find('/');
  const auto found = catalog.provider_by_name.find(name.substr(0, slash));
  if (slash == std::string_view::npos || slash + 1 == name.size() || found == catalog.provider_by_name.end() ||
      catalog.model_by_qualified_name.contains(name)) {
    return {};
  }
  const model::Provider& provider = catalog.providers[found->second];
  return provider.models.empty() && !provider.client_credential ? JudgeModel{&provider, name.substr(slash + 1)}
                                                                : JudgeModel{};
}

// The model by the name that a client would use. An alias means the first of its targets that a provider serves.
JudgeModel FindModel(const model::Catalog& catalog, std::string_view name) {
  const auto alias = catalog.aliases.find(name);
  if (alias == catalog.aliases.end() || alias->second.targets.empty()) {
    return FindTarget(catalog, name);
  }
  for (const model::AliasTarget& target : alias->second.targets) {
    const JudgeModel found = FindTarget(catalog, target.model);
    if (found.provider != nullptr && target.role == model::TargetRole::kRegular) {
      return found;
    }
  }
  return {};
}

// In small letters, without what stands around it: "**Yes.** It ..." begins with "yes".
std::string FirstWord(std::string_view text) {
  std::string word;
  for (const char c : text) {
    const char small = static_cast<char>(c | 0x20);
    if (small >= 'a' && small <= 'z') {
      word += small;
    } else if (!word.empty()) {
      break;
    }
  }
  return word;
}

// The judge's request in the protocol of OpenAI.
std::string BodyOf(std::string_view model, std::string_view prompt, std::string_view text) {
  std::string content;
  for (size_t at = prompt.find(kPlace); at != std::string_view::npos; at = prompt.find(kPlace)) {
    dialect::AppendEscaped(content, prompt.substr(0, at));
    dialect::AppendEscaped(content, text);
    prompt.remove_prefix(at + kPlace.size());
  }
  dialect::AppendEscaped(content, prompt);
  std::string name;
  dialect::AppendEscaped(name, model);
  return R"({"model":")" + name + R"(","messages":[{"role":"user","content":")" + content + "\"}]}";
}

}  // namespace

std::optional<steps::Question> Judge::Ask(const Guardrail& guardrail, std::string_view text,
                                          const model::Catalog& catalog) {
  const JudgeModel model = FindModel(catalog, guardrail.model);
  if (model.provider == nullptr) {
    return std::nullopt;
  }
  const model::Provider& provider = *model.provider;
  const std::string body = BodyOf(model.upstream_id, guardrail.text, text);
  const translation::Task task{.route = &routes::kChatCompletions,
                               .query = {},
                               .body = body,
                               .model = guardrail.model,
                               .model_there = model.upstream_id,
                               .provider = &provider,
                               .output_max = model.listed == nullptr ? 0 : model.listed->output_max,
                               .capabilities = model.listed == nullptr ? nullptr : &model.listed->capabilities,
                               .catalog = catalog.facts.get()};
  translation_.reset();
  if (translation::Needed(task)) {
    translation_.emplace(workspace_, task);
    if (translation_->refusal() != nullptr) {
      return std::nullopt;
    }
  }
  const std::string_view sent = translation_.has_value() ? translation_->body() : std::string_view(body);
  return steps::Question{
      .server = &provider, .request = RequestOf(provider, model.upstream_id, sent), .timeout = guardrail.timeout};
}

std::string Judge::RequestOf(const model::Provider& provider, std::string_view model, std::string_view body) const {
  const heads::Target target{.provider = provider,
                             .endpoint = routes::kChatCompletions,
                             .path = {},
                             .model = model,
                             .translated = translation_.has_value() ? translation_->operation() : std::string_view()};
  std::vector<char> room(heads::TargetBytesMax(target));
  http::Buffer path{std::span<char>(room)};
  heads::AppendTarget(target, path);
  std::string request = "POST ";
  request += path.view();
  request += " HTTP/1.1\r\n";
  request += provider.constant_lines;
  request += provider.credentials.empty() ? "" : provider.credentials.front().header_lines;
  request += provider::InfoOf(provider.type).version_header;
  request += "Content-Type: application/json\r\nAccept-Encoding: identity\r\nContent-Length: ";
  request += std::to_string(body.size()) + "\r\n\r\n";
  request += body;
  return request;
}

Opinion Judge::Read(int status, std::string_view body) {
  if (status != 200) {
    return Opinion::kNone;
  }
  memory::Arena arena(0);
  steps::Work work(arena);
  if (translation_.has_value() && translation_->OnBody(status, body, work) == steps::Verdict::kReplace) {
    body = work.text;
  }
  dialect::JsonTree json;
  std::string text;
  if (json.Parse(body)) {
    for (const dialect::Json choice : json.root()["choices"]) {
      dialect::AppendUnescaped(text, choice["message"]["content"].text());
    }
  }
  const std::string word = FirstWord(text);
  return word == "yes" ? Opinion::kBlock : word == "no" ? Opinion::kPass : Opinion::kNone;
}

}  // namespace aurora::guard
