#include "dataplane/http/headers/endpoints.h"

#include <algorithm>
#include <string>

#include "dataplane/http/routes/cloud_modes.h"
#include "shared/http/url.h"

namespace aurora::heads {
namespace {

using routes::Matching;

// Matches "/v1/files" and the paths below it, but not "/v1/filesystem".
bool PrefixMatches(std::string_view prefix, std::string_view path) {
  return path.starts_with(prefix) &&
         (path.size() == prefix.size() || prefix.back() == '/' || path[prefix.size()] == '/');
}

const EndpointInfo* LookUp(std::string_view path, std::span<const EndpointInfo> table = routes::kFixedRoutes) {
  for (const EndpointInfo& info : table) {
    if (info.matching == Matching::kPrefix ? PrefixMatches(info.path, path) : info.path == path) {
      return &info;
    }
  }
  return nullptr;
}

// The name as it was before the client encoded it for the path.
std::string_view Decoded(std::string_view segment, memory::Arena& arena) {
  std::string text;
  return segment.find('%') != std::string_view::npos && http::PercentDecode(segment, text) ? arena.Copy(text) : segment;
}

// "/v1beta/models/{model}:generateContent", also below a Vertex AI project. The name may contain slashes and colons.
// The AI SDK leaves "models/" out when the name contains a slash.
std::string_view GoogleModel(std::string_view before_method) {
  constexpr std::string_view kModels = "/models/";
  const size_t models = before_method.find(kModels);
  const size_t begin = models != std::string_view::npos   ? models + kModels.size()
                       : before_method.starts_with("/v1") ? before_method.find('/', 1) + 1
                                                          : 1;
  return begin == 0 || begin >= before_method.size() ? std::string_view() : before_method.substr(begin);
}

// The version, the project and the location before it have no meaning here. The counter stands in a model's place.
std::string_view VertexClaudeModel(const EndpointInfo& info, std::string_view before_method) {
  constexpr std::string_view kModels = "/publishers/anthropic/models/";
  const size_t models = before_method.find(kModels);
  const std::string_view name = models == std::string_view::npos ? "" : before_method.substr(models + kModels.size());
  const bool matches = info.model_in == routes::ModelIn::kPath || name == info.path.substr(info.path.rfind('/') + 1);
  return matches ? name : std::string_view();
}

// "": the path is not this route's.
std::string_view ModelOf(const EndpointInfo& info, std::string_view path) {
  if (!path.ends_with(info.suffix)) {
    return {};
  }
  path.remove_suffix(info.suffix.size());
  if (info.matching == Matching::kGoogleMethod) {
    return GoogleModel(path);
  }
  if (info.matching == Matching::kVertexClaude) {
    return VertexClaudeModel(info, path);
  }
  const std::string_view before = info.path.substr(0, info.path.find('{'));
  return path.starts_with(before) ? path.substr(before.size()) : std::string_view();
}

bool FindModelRoute(std::string_view path, memory::Arena& arena, Match& out) {
  for (const EndpointInfo& info : routes::kModelRoutes) {
    if (const std::string_view model = ModelOf(info, path); !model.empty()) {
      out = {&info, path, info.model_in == routes::ModelIn::kBody ? "" : Decoded(model, arena)};
      return true;
    }
  }
  return false;
}

// Takes the first segment of `rest`; "" at its end.
std::string_view NextSegment(std::string_view& rest) {
  rest.remove_prefix(std::min(rest.find_first_not_of('/'), rest.size()));
  const std::string_view segment = rest.substr(0, rest.find('/'));
  rest.remove_prefix(segment.size());
  return segment;
}

// Takes a deployment's name from "/{name}/chat/completions". The name may contain slashes, which AzureOpenAI does not
// encode, so it ends where an operation begins.
std::string_view TakeDeployment(std::string_view& rest) {
  const std::string_view first = NextSegment(rest);
  const auto is_operation = [](std::string_view path) {
    return std::any_of(routes::kFixedRoutes.begin(), routes::kFixedRoutes.end(), [path](const EndpointInfo& info) {
      return info.handling == Handling::kRelay && info.operation == path;
    });
  };
  std::string_view tail = rest;
  while (!tail.empty() && !is_operation(tail)) {
    NextSegment(tail);
  }
  if (tail.empty()) {
    return first;
  }
  rest = tail;
  return {first.data(), static_cast<size_t>(tail.data() - first.data())};
}

// Finds the endpoint of a path that is not in the table as it stands: "/v1/v1/models", "/chat/completions",
// "//v1/models/", "/openai/deployments/{model}/chat/completions".
Match FindMended(std::string_view path, memory::Arena& arena) {
  Match out;
  std::string_view rest = path;
  std::string_view segment = NextSegment(rest);
  while (segment == "v1" || segment == "openai" || segment == "anthropic") {
    segment = NextSegment(rest);
  }
  if (segment == "deployments" || segment == "engines") {
    out.model = Decoded(TakeDeployment(rest), arena);
    segment = NextSegment(rest);
  }
  const std::string_view version = segment.starts_with("v1beta") || segment == "v1alpha" ? "/v1beta" : "/v1";
  if (version == "/v1beta") {
    segment = NextSegment(rest);
  }
  char* text = arena.Allocate(version.size() + path.size() + 1);
  char* end = std::copy(version.begin(), version.end(), text);
  for (; !segment.empty(); segment = NextSegment(rest)) {
    *end++ = '/';
    end = std::copy(segment.begin(), segment.end(), end);
  }
  out.path = {text, static_cast<size_t>(end - text)};
  out.endpoint = LookUp(out.path);
  if (out.endpoint != nullptr && out.endpoint->handling == routes::Handling::kDiscard) {
    out.endpoint = nullptr;  // "/metrics" comes from a scraper that has the wrong port
  }
  return out;
}

}  // namespace

Match FindEndpoint(std::string_view path, memory::Arena& arena) {
  Match out{LookUp(path), path, ""};
  if (out.endpoint != nullptr &&
      (out.endpoint->handling != Handling::kModels || out.endpoint->matching == Matching::kWhole)) {
    return out;
  }
  if (FindModelRoute(path, arena, out) || out.endpoint != nullptr) {
    return out;
  }
  return FindMended(path, arena);
}

const EndpointInfo* FindHandlerRoute(const http::Head& head, memory::Arena& arena) {
  const std::string_view path = http::PathOf(head.target);
  const std::span<const EndpointInfo> table = WantsWebSocket(head) ? routes::kUpgradeRoutes : routes::kHandlerRoutes;
  const EndpointInfo* const route = LookUp(path, table);
  return route != nullptr ? route : LookUp(FindMended(path, arena).path, table);
}

std::string_view NormalizedPath(std::string_view path, memory::Arena& arena) {
  if (path.find('%') == std::string_view::npos && path.find("//") == std::string_view::npos) {
    return path;
  }
  const auto in_names = [](char c) {
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '-' || c == '_' || c == '.' ||
           c == ':' || c == '@';
  };
  std::string out;
  for (size_t at = 0; at < path.size(); ++at) {
    std::string one;
    if (path[at] == '%' && http::PercentDecode(path.substr(at, 3), one) && one.size() == 1 && in_names(one[0])) {
      out += one;
      at += 2;
    } else if (path[at] != '/' || !out.ends_with('/')) {
      out += path[at];
    }
  }
  return arena.Copy(out);
}

Match FindProviderEndpoint(std::string_view path, memory::Arena& arena) {
  path = NormalizedPath(path, arena);
  Match match = FindEndpoint(path, arena);
  if (match.endpoint != nullptr && routes::IsCloudMode(*match.endpoint)) {
    return {nullptr, path, ""};  // At a provider, these paths take the bodies of any vendor.
  }
  if (match.endpoint != nullptr) {
    return match;
  }
  if (path.ends_with(routes::kChatCompletions.operation)) {  // "/v1beta/openai/chat/completions"
    match.endpoint = &routes::kChatCompletions;
  }
  return match;
}

std::string_view ProviderPath(std::string_view path) {
  return path.substr(std::min(path.find('/', 3), path.size()));
}

model::Dialect DialectOfEvents(const EndpointInfo* route, std::string_view path, bool names_version) {
  if (route != nullptr) {
    return route->dialect;
  }
  // On Vertex AI the version is in the body.
  const bool anthropic = names_version || path.find("/publishers/anthropic/") != std::string_view::npos;
  return anthropic ? model::Dialect::kAnthropic : model::Dialect::kOpenAi;
}

bool MethodAllowed(const EndpointInfo& info, http::Method method) {
  if (info.allow == "POST") {
    return method == http::Method::kPost;
  }
  return method != http::Method::kOther && (info.allow.empty() || http::HasToken(info.allow, http::MethodName(method)));
}

model::Dialect DialectOfPath(std::string_view path) {
  for (const routes::PathSpace& space : routes::kPathSpaces) {
    if (path.starts_with(space.prefix)) {
      return space.protocol;
    }
  }
  return model::Dialect::kOpenAi;
}

std::string_view ModelInPath(std::string_view path) {
  // Amazon's names contain a colon, so they end only at a slash.
  if (constexpr std::string_view kModel = "/model/"; http::StartsWithIgnoreCase(path, kModel)) {
    return path.substr(kModel.size(), path.find('/', kModel.size()) - kModel.size());
  }
  for (const std::string_view marker : {std::string_view("/deployments/"), std::string_view("/models/")}) {
    size_t at = path.find('/');
    while (at != std::string_view::npos && !http::StartsWithIgnoreCase(path.substr(at), marker)) {
      at = path.find('/', at + 1);
    }
    if (at != std::string_view::npos) {
      const std::string_view rest = path.substr(at + marker.size());
      return rest.substr(0, rest.find_first_of("/:"));
    }
  }
  return {};
}

// A provider has other things than this node at "/key" and "/logs", and below "/models/".
bool IsProviderRoute(const Match& match, http::Method method) {
  const routes::RouteInfo* const route = match.endpoint;
  return route != nullptr && MethodAllowed(*route, method) &&
         (route->handling == routes::Handling::kRelay || route->handling == routes::Handling::kAccount ||
          route->endpoint == model::Endpoint::kModels);
}

std::string_view ModelInProviderPath(std::string_view path, memory::Arena& arena) {
  const std::string_view written = ModelInPath(path);
  for (size_t at = written.find('%'); at != std::string_view::npos; at = written.find('%', at + 1)) {
    if (!http::EqualsIgnoreCase(written.substr(at, 3), "%3A") && written.substr(at, 3) != "%40") {
      return arena.Copy(written);  // SDKs encode only ':' and '@', so this name stays unreadable
    }
  }
  path = NormalizedPath(path, arena);
  const bool of_azure = path == "/models/chat/completions" || path == "/models/embeddings";
  return of_azure ? std::string_view() : arena.Copy(ModelInPath(path));
}

}  // namespace aurora::heads
