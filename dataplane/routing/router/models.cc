#include "dataplane/routing/router/models.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "dataplane/base/types/facts.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/route.h"
#include "shared/base/civil.h"
#include "shared/http/encoder.h"

namespace aurora::listing {
namespace {

struct Entry {
  std::string id;
  std::string_view display_name;
  std::string_view owner;
  int64_t created_s = 0;
  const model::Facts* facts = nullptr;  // null: nothing is known
};

void AppendNumber(std::string& out, std::string_view name, int64_t number) {
  if (number > 0) {
    out.append(",\"").append(name).append("\":");
    http::AppendDecimal(out, static_cast<uint64_t>(number));
  }
}

void AppendWords(std::string& out, std::string_view name, const std::vector<std::string>& words) {
  if (words.empty()) {
    return;
  }
  out.append(",\"").append(name).append("\":[");
  for (size_t i = 0; i < words.size(); ++i) {
    out += i == 0 ? "" : ",";
    llm::AppendJsonString(out, words[i]);
  }
  out += ']';
}

// The names are those of Google's and Anthropic's lists. OpenAI's has none for them.
void AppendFacts(std::string& out, const model::Facts& facts, model::Dialect dialect) {
  const bool gemini = dialect == model::Dialect::kGemini;
  const bool anthropic = dialect == model::Dialect::kAnthropic;
  AppendNumber(out,
               gemini      ? "inputTokenLimit"
               : anthropic ? "max_input_tokens"
                           : "context_window",
               facts.context_window);
  AppendNumber(out, gemini ? "outputTokenLimit" : anthropic ? "max_tokens" : "max_output_tokens", facts.output_max);
  if (!gemini && !anthropic) {
    AppendWords(out, "input_modalities", facts.input_modalities);
    AppendWords(out, "output_modalities", facts.output_modalities);
    AppendWords(out, "reasoning_levels", facts.reasoning_levels);
  }
}

void AppendEntry(std::string& out, const Entry& entry, model::Dialect dialect) {
  const std::string_view display_name = entry.display_name.empty() ? std::string_view(entry.id) : entry.display_name;
  if (dialect == model::Dialect::kGemini) {
    out += R"({"name":)";
    llm::AppendJsonString(out, "models/" + entry.id);
    out += R"(,"displayName":)";
    llm::AppendJsonString(out, display_name);
    if (entry.facts != nullptr) {
      AppendFacts(out, *entry.facts, dialect);
    }
    out += R"(,"supportedGenerationMethods":["generateContent","countTokens"]})";
    return;
  }
  if (dialect == model::Dialect::kAnthropic) {
    out += R"({"type":"model","id":)";
    llm::AppendJsonString(out, entry.id);
    out += R"(,"display_name":)";
    llm::AppendJsonString(out, display_name);
    out += R"(,"created_at":")";
    AppendRfc3339(out, entry.created_s);
    out += '"';
    if (entry.facts != nullptr) {
      AppendFacts(out, *entry.facts, dialect);
    }
    out += '}';
    return;
  }
  out += R"({"id":)";
  llm::AppendJsonString(out, entry.id);
  out += R"(,"object":"model","created":)";
  http::AppendDecimal(out, static_cast<uint64_t>(entry.created_s < 0 ? 0 : entry.created_s));
  out += R"(,"owned_by":)";
  llm::AppendJsonString(out, entry.owner);
  if (entry.facts != nullptr) {
    AppendFacts(out, *entry.facts, dialect);
  }
  out += '}';
}

// Visits aliases by name, then models in catalog order. The first model of a name is listed under that name, the others
// as provider/name. If an alias has the same name, the name always means the alias, even for a key that may not use it.
template <class Visit>
void ForEachModel(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                  Visit visit) {
  std::vector<std::string_view> aliases;
  for (const auto& [name, alias] : catalog.aliases) {
    aliases.push_back(name);
  }
  std::sort(aliases.begin(), aliases.end());
  absl::flat_hash_set<std::string_view> seen;
  for (const std::string_view name : aliases) {
    routing::Route route;
    bool usable = false;
    for (const routes::RouteInfo* endpoint : {&routes::kChatCompletions, &routes::kMessages}) {
      routing::Resolve(catalog, {name, endpoint, &key, now}, health, route);
      usable = usable || route.count > 0;
    }
    seen.insert(name);
    if (usable) {
      visit(Entry{std::string(name), "", "alias", 0});
    }
  }
  for (const model::Model& model : catalog.models) {
    if (!model.enabled || model.provider_index >= catalog.providers.size()) {
      continue;
    }
    const model::Provider& provider = catalog.providers[model.provider_index];
    if (!policy::MayUse(key, catalog, {provider.name, model.id, ""})) {
      continue;
    }
    const bool first = seen.insert(model.id).second;
    visit(Entry{first ? model.id : provider.name + "/" + model.id, model.display_name, provider.name, model.created_s,
                model.facts.get()});
  }
}

}  // namespace

std::string ListModels(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                       model::Dialect dialect) {
  std::string first;
  std::string last;
  std::string body = dialect == model::Dialect::kGemini      ? R"({"models":[)"
                     : dialect == model::Dialect::kAnthropic ? R"({"data":[)"
                                                             : R"({"object":"list","data":[)";
  ForEachModel(catalog, key, health, now, [&](const Entry& entry) {
    if (first.empty()) {
      first = entry.id;
    } else {
      body += ',';
    }
    last = entry.id;
    AppendEntry(body, entry, dialect);
  });
  body += ']';
  if (dialect == model::Dialect::kAnthropic) {
    body += R"(,"has_more":false,"first_id":)";
    first.empty() ? void(body += "null") : llm::AppendJsonString(body, first);
    body += R"(,"last_id":)";
    last.empty() ? void(body += "null") : llm::AppendJsonString(body, last);
  }
  return body + '}';
}

std::string FindModel(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                      model::Dialect dialect, std::string_view wanted) {
  std::string body;
  ForEachModel(catalog, key, health, now, [&](const Entry& entry) {
    const bool qualified = wanted.size() > entry.owner.size() && wanted.starts_with(entry.owner) &&
                           wanted[entry.owner.size()] == '/' && wanted.substr(entry.owner.size() + 1) == entry.id;
    if (body.empty() && (entry.id == wanted || qualified)) {
      AppendEntry(body, entry, dialect);
    }
  });
  return body;
}

}  // namespace aurora::listing
