// The rules of a route that also depend on the method, the path or a member of a request. Thread: pure.
#pragma once

#include <string_view>

#include "dataplane/http/routes/route_info.h"

namespace aurora::routes {

// The member of another protocol is ignored by the provider or dropped by the translator.
inline bool LimitsOutput(const RouteInfo& route, std::string_view member) {
  if (route.dialect == model::Dialect::kResponses) {
    return member == "max_output_tokens";
  }
  if (member == "maxOutputTokens") {
    return route.dialect == model::Dialect::kGemini;
  }
  if (member == "maxTokens") {
    return route.dialect == model::Dialect::kConverse;
  }
  if (member == "max_completion_tokens") {
    return route.dialect == model::Dialect::kChat;
  }
  return member == "max_tokens" && route.model_in != ModelIn::kPath;
}

// A thread and its messages run no model, but their files can create a vector store, which costs.
inline bool FillsThread(const RouteInfo& rules, std::string_view path) {
  return rules.path == "/v1/threads" && (path == rules.path || path.ends_with("/messages"));
}

// A POST on a route of stored objects that neither costs nor runs a model.
inline bool OnlyStores(const RouteInfo& rules, std::string_view path) {
  const size_t last = path.rfind('/');
  const bool stored_chat = rules.path == "/v1/chat/completions/" && path.substr(last + 1).starts_with("chatcmpl");
  return stored_chat || path.ends_with("/cancel") || path.ends_with(":cancel") || path.ends_with("/pause");
}

inline Metering MeteringOn(const RouteInfo& rules, bool post, std::string_view path) {
  const bool idle = rules.handling == Handling::kAccount && (!post || OnlyStores(rules, path));
  return idle ? Metering::kFree : rules.metering;
}

}  // namespace aurora::routes
