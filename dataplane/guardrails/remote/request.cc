#include "dataplane/guardrails/remote/request.h"

#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/headers/target.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/translate/translator/translate.h"
#include "dataplane/translate/translator/translation.h"
#include "shared/base/utf8.h"
#include "shared/provider/types.h"

namespace aurora::remote_guard {
namespace {

// Null: no provider has an enabled model of this name. A guardrail never uses the credential of a client.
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

struct FoundModel {
  const model::Provider* provider = nullptr;  // null: no provider serves it
  std::string_view upstream_id = {};
  const model::Model* listed = nullptr;

  std::string_view BilledName() const { return listed == nullptr ? upstream_id : std::string_view(listed->id); }
};

// As for a client, "provider/model" need not be listed, unless the provider is restricted to its `models`.
FoundModel FindTarget(const model::Catalog& catalog, std::string_view name) {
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
  return provider.models.empty() && !provider.client_credential ? FoundModel{&provider, name.substr(slash + 1)}
                                                                : FoundModel{};
}

// The models by the name that a client would use. An alias means those of its targets that a provider serves.
std::vector<FoundModel> FindModels(const model::Catalog& catalog, std::string_view name) {
  constexpr size_t kTargetsMax = 4;
  std::vector<FoundModel> models;
  const auto alias = catalog.aliases.find(name);
  if (alias == catalog.aliases.end() || alias->second.targets.empty()) {
    models.push_back(FindTarget(catalog, name));
  } else {
    std::multimap<uint32_t, std::string_view> by_order;
    for (const model::AliasTarget& target : alias->second.targets) {
      if (target.role == model::TargetRole::kRegular) {
        by_order.emplace(target.order, target.model);
      }
    }
    for (const auto& [order, target] : by_order) {
      models.push_back(FindTarget(catalog, target));
    }
  }

  std::erase_if(models, [](const FoundModel& model) { return model.provider == nullptr; });
  models.resize(std::min(models.size(), kTargetsMax));
  return models;
}

Request NotServed(std::string_view name) {
  return {.problem = "no provider serves its model '" + std::string(name) + "'"};
}

Request PostToPath(const model::Provider& server, std::string_view path, std::string_view body) {
  Request request{.server = &server};
  std::string& bytes = request.bytes;
  bytes.append("POST ").append(path.empty() ? "/" : path).append(" HTTP/1.1\r\n").append(server.constant_lines);
  if (!server.credentials.empty()) {
    bytes += server.credentials.front().header_lines;
    request.signer = server.credentials.front().signer.get();
  }
  bytes += provider::InfoOf(server.type).version_header;
  bytes += "Content-Type: application/json\r\nAccept: application/json\r\nAccept-Encoding: identity\r\n";
  bytes.append("Content-Length: ").append(std::to_string(body.size())).append("\r\n\r\n").append(body);
  return request;
}

Request PostToModel(const FoundModel& model, const routes::RouteInfo& route, std::string_view translated_operation,
                    std::string_view body) {
  const heads::Target target{.provider = *model.provider,
                             .endpoint = route,
                             .path = {},
                             .model = model.upstream_id,
                             .translated = translated_operation};
  std::vector<char> room(heads::TargetBytesMax(target));
  http::Buffer path{std::span<char>(room)};
  heads::AppendTarget(target, path);
  return PostToPath(*model.provider, path.view(), body);
}

struct TranslatedChat {
  explicit TranslatedChat(const translation::Task& task) : translation(workspace, task) {}

  dialect::Workspace workspace;
  translation::Translation translation;
};

Request WriteModeration(const model::Catalog& /*catalog*/, const FoundModel& model, std::string_view /*name*/,
                        std::string_view members) {
  memory::Arena arena(0);
  const routes::RouteInfo& route = *heads::FindEndpoint("/v1/moderations", arena).endpoint;
  return PostToModel(model, route, "", WithModel(model.upstream_id, members));
}

Request WriteChat(const model::Catalog& catalog, const FoundModel& model, std::string_view name,
                  std::string_view members) {
  const std::string body = WithModel(model.upstream_id, members);
  const translation::Task task{.route = &routes::kChatCompletions,
                               .query = {},
                               .body = body,
                               .model = name,
                               .model_there = model.upstream_id,
                               .provider = model.provider,
                               .output_max = model.listed == nullptr ? 0 : model.listed->output_max,
                               .capabilities = model.listed == nullptr ? nullptr : &model.listed->capabilities,
                               .catalog = catalog.facts.get()};
  if (!translation::Needed(task)) {
    return PostToModel(model, routes::kChatCompletions, "", body);
  }
  const auto chat = std::make_shared<TranslatedChat>(task);
  if (chat->translation.refusal() != nullptr) {
    return NotServed(name);
  }
  Request request =
      PostToModel(model, routes::kChatCompletions, chat->translation.operation(), chat->translation.body());
  request.translate = [chat](std::string_view response) {
    memory::Arena arena(0);
    steps::Work work(arena);
    const bool replaced = chat->translation.OnBody(200, response, work) == steps::Verdict::kReplace;
    return std::string(replaced ? work.text : response);
  };
  return request;
}

// Writes the request for the first target from `index` on that can take it.
Request PostToTarget(decltype(&WriteChat) write, const model::Catalog& catalog, std::string_view name,
                     std::string_view members, size_t index) {
  const std::vector<FoundModel> models = FindModels(catalog, name);
  Request request = NotServed(name);
  while (request.server == nullptr && index < models.size()) {
    const FoundModel& model = models[index++];
    request = write(catalog, model, name, members);
    if (write == WriteChat) {  // Moderation is free.
      request.billed_model = model.BilledName();
    }
  }

  request.fallbacks = models.size() - index;
  if (request.fallbacks > 0) {
    request.write_fallback = [write, &catalog, name = std::string(name), members = std::string(members), index] {
      return PostToTarget(write, catalog, name, members, index);
    };
  }
  return request;
}

}  // namespace

std::string Quoted(std::string_view text) {
  std::string out = "\"";
  dialect::AppendEscaped(out, ValidUtf8(text));
  out += '"';
  return out;
}

std::string WithModel(std::string_view name, std::string_view members) {
  return (R"({"model":)" + Quoted(name)).append(",").append(members).append("}");
}

Request PostTo(const model::Provider* server, std::string_view operation, std::string_view body) {
  if (server == nullptr) {
    return {.problem = "its url is invalid"};
  }
  const std::string& base = server->base_path;
  return PostToPath(*server, base.ends_with(operation) ? base : base + std::string(operation), body);
}

ModelTarget FirstTargetOf(const model::Catalog& catalog, std::string_view name) {
  const std::vector<FoundModel> models = FindModels(catalog, name);
  return models.empty() ? ModelTarget() : ModelTarget{models.front().provider, models.front().BilledName()};
}

Request PostModeration(const model::Catalog& catalog, std::string_view name, std::string_view members) {
  return PostToTarget(WriteModeration, catalog, name, members, 0);
}

Request PostChat(const model::Catalog& catalog, std::string_view name, std::string_view members) {
  return PostToTarget(WriteChat, catalog, name, members, 0);
}

}  // namespace aurora::remote_guard
