#include "dataplane/http/headers/endpoints.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "shared/http/url.h"

namespace aurora::heads {
namespace {

using model::Dialect;
using model::Endpoint;

constexpr EndpointInfo kEndpoints[] = {
    {"/v1/chat/completions", false, Endpoint::kChatCompletions, Handling::kRelay, "/chat/completions", "POST"},
    {"/v1/messages", false, Endpoint::kMessages, Handling::kRelay, "/messages", "POST", Dialect::kAnthropic},
    {"/v1/messages/count_tokens", false, Endpoint::kCountTokens, Handling::kRelay, "/messages/count_tokens", "POST",
     Dialect::kAnthropic},
    {"/v1/responses", false, Endpoint::kResponses, Handling::kRelay, "/responses", "POST", Dialect::kOpenAi, true},
    {"/v1/completions", false, Endpoint::kCompletions, Handling::kRelay, "/completions", "POST"},
    {"/v1/embeddings", false, Endpoint::kEmbeddings, Handling::kRelay, "/embeddings", "POST"},
    {"/v1/moderations", false, Endpoint::kModerations, Handling::kRelay, "/moderations", "POST", Dialect::kOpenAi,
     true},
    {"/v1/rerank", false, Endpoint::kRerank, Handling::kRelay, "/rerank", "POST"},
    {"/v1/models", false, Endpoint::kModels, Handling::kModels, "", "GET, HEAD"},
    {"/v1/models/", true, Endpoint::kModel, Handling::kModels, "", "GET, HEAD"},
    {"/v1beta/models", false, Endpoint::kModels, Handling::kModels, "", "GET, HEAD", Dialect::kGemini},
    {"/v1beta/models/", true, Endpoint::kModel, Handling::kModels, "", "GET, HEAD", Dialect::kGemini},
    {"/v2/chat", false, Endpoint::kCohereChat, Handling::kRelay, "/chat", "POST", Dialect::kCohere},
    {"/v2/rerank", false, Endpoint::kRerank, Handling::kRelay, "/rerank", "POST", Dialect::kCohere},
    {"/p/", true, Endpoint::kPassthrough, Handling::kPassthrough, "", ""},
    {"/v1/images/generations", false, Endpoint::kImages, Handling::kRelay, "/images/generations", "POST",
     Dialect::kOpenAi, true},
    {"/v1/images/edits", false, Endpoint::kImages, Handling::kRelay, "/images/edits", "POST", Dialect::kOpenAi, true},
    {"/v1/images/variations", false, Endpoint::kImages, Handling::kRelay, "/images/variations", "POST",
     Dialect::kOpenAi, true},
    {"/v1/audio/speech", false, Endpoint::kAudio, Handling::kRelay, "/audio/speech", "POST"},
    {"/v1/audio/transcriptions", false, Endpoint::kAudio, Handling::kRelay, "/audio/transcriptions", "POST"},
    {"/v1/audio/translations", false, Endpoint::kAudio, Handling::kRelay, "/audio/translations", "POST"},
    {"/v1/responses/compact", false, Endpoint::kOther, Handling::kRelay, "/responses/compact", "POST"},
    {"/v1/decisions", false, Endpoint::kOther, Handling::kRelay, "/decisions", "POST"},
    {"/v1/files", true, Endpoint::kFiles, Handling::kAccount, "", ""},
    {"/v1/uploads", true, Endpoint::kFiles, Handling::kAccount, "", ""},
    {"/v1/batches", true, Endpoint::kBatches, Handling::kAccount, "", ""},
    {"/v1/messages/batches", true, Endpoint::kBatches, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/responses/input_tokens", false, Endpoint::kInputTokens, Handling::kRelay, "/responses/input_tokens", "POST"},
    {"/v1/responses/", true, Endpoint::kResponses, Handling::kAccount, "", ""},
    {"/v1/conversations", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/vector_stores", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/containers", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/fine_tuning", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/chat/completions/", false, Endpoint::kChatCompletions, Handling::kRelay, "/chat/completions", "POST"},
    {"/v1/chat/completions/", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/audio/voices", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/audio/voice_consents", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/assistants", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/threads", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/evals", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/videos", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/chatkit", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/content_provenance_checks", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/skills", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/agents", true, Endpoint::kOther, Handling::kAccount, "", ""},
    {"/v1/sessions", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/environments", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/deployments", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/deployment_runs", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/memory_stores", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/dreams", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/vaults", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/user_profiles", true, Endpoint::kOther, Handling::kAccount, "", "", Dialect::kAnthropic},
    {"/v1/realtime", true, Endpoint::kOther, Handling::kUnsupported, "", ""},
    {"/v1/live", true, Endpoint::kOther, Handling::kUnsupported, "", ""},
};

constexpr bool EachPathIsThereOnce() {
  for (size_t i = 0; i < std::size(kEndpoints); ++i) {
    for (size_t j = i + 1; j < std::size(kEndpoints); ++j) {
      if (kEndpoints[i].path == kEndpoints[j].path && kEndpoints[i].prefix == kEndpoints[j].prefix) {
        return false;
      }
    }
  }
  return true;
}
static_assert(EachPathIsThereOnce());

// Google's methods on a model. They follow the model's name in the path.
constexpr std::string_view kGoogleMethods[] = {":generateContent", ":streamGenerateContent", ":countTokens",
                                               ":embedContent",    ":batchEmbedContents",    ":predict"};
constexpr EndpointInfo kGoogleCall{
    "/v1beta/models/{model}", true, Endpoint::kGenerateContent, Handling::kRelay, "", "POST", Dialect::kGemini};

constexpr EndpointInfo kConverseCall{"/model/{model}",  true, Endpoint::kConverse, Handling::kRelay, "", "POST",
                                     Dialect::kConverse};

// Matches "/v1/files" and the paths below it, but not "/v1/filesystem".
bool PrefixMatches(std::string_view prefix, std::string_view path) {
  return path.starts_with(prefix) &&
         (path.size() == prefix.size() || prefix.back() == '/' || path[prefix.size()] == '/');
}

const EndpointInfo* LookUp(std::string_view path) {
  for (const EndpointInfo& info : kEndpoints) {
    if (info.prefix ? PrefixMatches(info.path, path) : info.path == path) {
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
bool FindGoogleCall(std::string_view path, memory::Arena& arena, Match& out) {
  constexpr std::string_view kModels = "/models/";
  const size_t colon = path.rfind(':');
  if (colon == std::string_view::npos ||
      std::find(std::begin(kGoogleMethods), std::end(kGoogleMethods), path.substr(colon)) == std::end(kGoogleMethods)) {
    return false;
  }
  const size_t models = path.find(kModels);
  const size_t begin = models != std::string_view::npos ? models + kModels.size()
                       : path.starts_with("/v1")        ? path.find('/', 1) + 1
                                                        : 1;
  if (begin == 0 || begin >= colon) {
    return false;
  }
  out = {&kGoogleCall, path, Decoded(path.substr(begin, colon - begin), arena), path.substr(colon)};
  return true;
}

// Amazon's "/model/{model}/converse" and "/converse-stream". The method is ":converse" or ":stream".
bool FindConverse(std::string_view path, memory::Arena& arena, Match& out) {
  constexpr std::string_view kModel = "/model/";
  const size_t end = path.rfind('/');
  const std::string_view operation = path.substr(std::min(end, path.size()));
  if (!path.starts_with(kModel) || end <= kModel.size() ||
      (operation != "/converse" && operation != "/converse-stream")) {
    return false;
  }
  out = {&kConverseCall, path, Decoded(path.substr(kModel.size(), end - kModel.size()), arena),
         operation == "/converse" ? ":converse" : ":stream"};
  return true;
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
    return std::any_of(std::begin(kEndpoints), std::end(kEndpoints), [path](const EndpointInfo& info) {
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
  while (segment == "v1" || segment == "openai") {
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
  return out;
}

}  // namespace

Match FindEndpoint(std::string_view path, memory::Arena& arena) {
  Match out{LookUp(path), path, "", ""};
  if (out.endpoint != nullptr && out.endpoint->endpoint != Endpoint::kModel) {
    return out;
  }
  if (FindGoogleCall(path, arena, out) || FindConverse(path, arena, out) || out.endpoint != nullptr) {
    return out;
  }
  return FindMended(path, arena);
}

bool MethodAllowed(const EndpointInfo& info, http::Method method) {
  if (info.allow == "POST") {
    return method == http::Method::kPost;
  }
  if (info.allow == "GET, HEAD") {
    return method == http::Method::kGet || method == http::Method::kHead;
  }
  return method != http::Method::kOther;
}

model::Dialect DialectOfPath(std::string_view path) {
  return path.starts_with("/v1/messages") || path.starts_with("/messages") ? Dialect::kAnthropic
         : path.starts_with("/v1beta")                                     ? Dialect::kGemini
         : path.starts_with("/model/")                                     ? Dialect::kConverse
         : path.starts_with("/v2/")                                        ? Dialect::kCohere
                                                                           : Dialect::kOpenAi;
}

std::string_view ModelInPath(std::string_view path) {
  for (const std::string_view marker : {std::string_view("/deployments/"), std::string_view("/models/")}) {
    const size_t at = path.find(marker);
    if (at != std::string_view::npos) {
      const std::string_view rest = path.substr(at + marker.size());
      return rest.substr(0, rest.find_first_of("/:"));
    }
  }
  return {};
}

}  // namespace aurora::heads
