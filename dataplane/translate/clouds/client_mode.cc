#include "dataplane/translate/clouds/client_mode.h"

#include <algorithm>
#include <array>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/clouds/api_version.h"
#include "shared/crypto/encoding.h"

namespace aurora::clouds {
namespace {

using dialect::Json;

// Bedrock counts a complete request. Anthropic's counter rejects the members that only control the output.
constexpr auto kNotCounted =
    std::to_array<std::string_view>({"max_tokens", "metadata", "stop_sequences", "temperature", "top_k", "top_p"});

PlainRequest InvalidCloudRequest(std::string_view code, std::string_view error) {
  return {.error_code = code, .error = error, .body = "", .model = "", .version = "", .betas = std::nullopt};
}

// Returns nothing unless all values are names that a header can carry.
std::optional<std::string> BetaHeaderOf(Json list) {
  constexpr size_t kHeaderBytesMax = 4096;
  if (!list.is_array() || list.raw().size() > kHeaderBytesMax) {
    return std::nullopt;
  }

  std::string header;
  for (const Json beta : list) {
    const bool printable = std::ranges::all_of(beta.text(), [](char c) { return c >= ' ' && c <= '~' && c != '\\'; });
    if (!beta.is_string() || !printable) {
      return std::nullopt;
    }
    header.append(header.empty() ? "" : ",").append(beta.text());
  }
  return header;
}

PlainRequest ReadCloudMessages(const routes::RouteInfo& route, Json root) {
  if (!root["messages"]) {
    return InvalidCloudRequest("unsupported_operation",
                               "This route takes Anthropic's Messages, and the body has no 'messages'. Send other "
                               "formats to /p/PROVIDER/ followed by this path.");
  }

  PlainRequest plain;
  plain.body.reserve(root.raw().size() + 512);  // The model is added later.
  dialect::JsonWriter writer(plain.body);
  writer.Object();
  const bool counts = route.action == routes::Action::kCountTokens;
  for (const Json member : root) {
    std::string name;
    dialect::AppendUnescaped(name, member.name());
    const bool path_decides = name == "stream" && route.streaming != routes::Streaming::kOnRequest;
    const bool of_cloud = name == "model" || name == "anthropic_version" || name == "anthropic_beta";
    if (!path_decides && !of_cloud && !(counts && std::ranges::count(kNotCounted, name) > 0)) {
      writer.Raw(member.name(), member.raw());
    }
  }
  if (route.streaming == routes::Streaming::kAlways) {
    writer.Bool("stream", true);
  }
  writer.EndObject();

  const std::string_view version = root["anthropic_version"].text();
  plain.version = IsLaterApiVersion(version) ? version : "2023-06-01";
  dialect::AppendUnescaped(plain.model, root["model"].text());
  if (const Json betas = root["anthropic_beta"]) {
    plain.betas = BetaHeaderOf(betas);
    if (!plain.betas.has_value()) {
      return InvalidCloudRequest("invalid_value", "anthropic_beta: It must be a list of names.");
    }
  }
  return plain;
}

}  // namespace

PlainRequest ReadCloudRequest(const routes::RouteInfo& route, std::string_view body) {
  dialect::JsonTree tree;
  if (!tree.Parse(body) || !tree.root().is_object()) {
    return InvalidCloudRequest("invalid_json", "The body must be a JSON object.");
  }
  if (route.matching != routes::Matching::kBedrockClaude || route.action != routes::Action::kCountTokens) {
    return ReadCloudMessages(route, tree.root());
  }

  std::string base64;
  dialect::AppendUnescaped(base64, tree.root()["input"]["invokeModel"]["body"].text());
  const std::string request = crypto::Base64Decode(base64).value_or("");
  if (!tree.Parse(request)) {
    return InvalidCloudRequest("invalid_value", "input.invokeModel.body: It must be a Messages request as base64.");
  }
  return ReadCloudMessages(route, tree.root());
}

std::string BedrockErrorOf(int status, std::string_view body) {
  dialect::JsonTree tree;
  if (!tree.Parse(body) || !tree.root()["error"]["message"].is_string()) {
    return std::string(body);
  }

  std::string out;
  dialect::JsonWriter writer(out);
  writer.Object().Members(tree.root(), {"type", "error", "request_id"});
  writer.Text("__type", dialect::ConverseErrorType(status == 529 ? 503 : status));
  writer.Text("message", tree.root()["error"]["message"].text()).EndObject();
  return out;
}

std::string BedrockCountOf(std::string_view body) {
  dialect::JsonTree tree;
  tree.Parse(body);
  const std::optional<int64_t> tokens = tree.root()["input_tokens"].Int();
  return tokens.has_value() ? R"({"inputTokens":)" + std::to_string(*tokens) + "}" : std::string(body);
}

}  // namespace aurora::clouds
