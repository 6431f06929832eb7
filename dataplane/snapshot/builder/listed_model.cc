#include "dataplane/snapshot/builder/listed_model.h"

#include <string>

#include <nlohmann/json.hpp>

#include "dataplane/snapshot/builder/hosting.h"
#include "shared/protojson/protojson.h"

namespace aurora::snapshot {
namespace {

std::string ShortTextIn(const nlohmann::json& object, std::string_view name) {
  constexpr size_t kBytesMax = 256;
  const nlohmann::json& member = MemberOrNull(object, name);
  const std::string text = member.is_string() ? member.get<std::string>() : "";
  return text.size() <= kBytesMax ? text : "";
}

// Returns Unix seconds, or 0.
int64_t RetirementIn(const nlohmann::json& entry) {
  constexpr size_t kDateBytes = 10;
  for (const std::string_view name : {"shutdown_date", "retires_at", "deprecation", "expiration_date"}) {
    const std::string text = ShortTextIn(entry, name);
    if (const auto time = protojson::ParseTime(text.size() == kDateBytes ? text + "T00:00:00Z" : text); time.ok()) {
      return time->seconds;
    }
  }
  return 0;
}

}  // namespace

const nlohmann::json& MemberOrNull(const nlohmann::json& object, std::string_view name) {
  static const nlohmann::json kNull;
  const auto found = object.find(name);
  return found == object.end() ? kNull : *found;
}

int64_t TokensIn(const nlohmann::json& object, std::string_view name) {
  const nlohmann::json& tokens = MemberOrNull(object, name);
  return tokens.is_number_integer() && tokens > 0 && tokens < 1'000'000'000 ? tokens.get<int64_t>() : 0;
}

void ReadListedModel(const nlohmann::json& entry, DiscoveredModel& model) {
  if (const nlohmann::json& created = MemberOrNull(entry, "created"); created.is_number_integer()) {
    model.created_s = created.get<int64_t>();
  }
  model.owner = ShortTextIn(entry, "owned_by");
  model.of_known_server = IsOwnerOfKnownServer(model.owner);
  model.retires_s = RetirementIn(entry);
  model.successor = ShortTextIn(entry, "deprecation_replacement_model");

  // llama.cpp also has n_ctx_train, which is more than the server accepts.
  model.context_window = TokensIn(MemberOrNull(entry, "meta"), "n_ctx");
  for (const std::string_view name : {"max_model_len", "max_context_length", "context_length", "context_window"}) {
    model.context_window = model.context_window > 0 ? model.context_window : TokensIn(entry, name);
  }
}

}  // namespace aurora::snapshot
