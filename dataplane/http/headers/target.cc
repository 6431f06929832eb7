#include "dataplane/http/headers/target.h"

#include "shared/http/url.h"
#include "shared/provider/types.h"

namespace aurora::heads {
namespace {

void AppendPathSegment(http::Buffer& buffer, std::string_view text) {
  http::PercentEncode(text, [&buffer](std::string_view part) { buffer.Append(part); });
}

// Anthropic's API lies beside OpenAI's in an Azure resource. The base URL may name either.
std::string_view AzureResourcePath(std::string_view base_path) {
  for (const std::string_view api : {"/openai/v1", "/openai", "/anthropic/v1", "/anthropic"}) {
    if (base_path.ends_with(api)) {
      return base_path.substr(0, base_path.size() - api.size());
    }
  }
  return base_path;
}

// Returns the path at which an Azure resource serves the API of another vendor. "": the operation is OpenAI's.
std::string_view AzurePartnerPath(std::string_view operation) {
  if (operation == "/rerank") {
    return "/providers/cohere/v2/rerank";
  }
  if (operation == "/ocr") {
    return "/providers/mistral/azure/ocr";
  }
  const bool is_whole =
      operation.starts_with("/anthropic/") || operation.starts_with("/mai/") || operation.starts_with("/providers/");
  return is_whole ? operation : "";
}

// The stable version lacks image edits, speech, and all models for images and transcripts but DALL-E and Whisper. It
// also rejects the o-series. Everything that it serves stays there, because Azure retires preview versions.
std::string_view AzureVersion(const Target& target, std::string_view operation) {
  constexpr std::string_view kPreview = "2025-04-01-preview";
  if (!target.provider.api_version.empty()) {
    return target.provider.api_version;
  }
  const auto is_named = [&target](std::string_view name) { return http::StartsWithIgnoreCase(target.model, name); };
  bool is_stable = !target.needs_preview && !is_named("o1") && !is_named("o3") && !is_named("o4");
  if (operation.starts_with("/images/")) {
    is_stable = operation == "/images/generations" && is_named("dall");
  } else if (operation.starts_with("/audio/")) {
    is_stable = operation != "/audio/speech" && is_named("whisper");
  }
  const bool has_own_api = operation.starts_with("/responses");  // It needs no version there.
  return is_stable || has_own_api ? provider::InfoOf(target.provider.type).api_version : kPreview;
}

// Azure's older API: the path names the model as a deployment. The newer one finds it by the model in the body.
void AppendDeployment(const Target& target, std::string_view operation, http::Buffer& buffer) {
  const model::Provider& provider = target.provider;
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  if (const std::string_view partner = AzurePartnerPath(operation); !partner.empty()) {
    buffer.Append(AzureResourcePath(provider.base_path));
    buffer.Append(partner);
    return;
  }
  buffer.Append(provider.base_path);
  if (provider.base_path.ends_with(type.version_path)) {
    buffer.Append(operation);
    return;
  }
  const std::string_view version = AzureVersion(target, operation);
  if (!provider.base_path.ends_with("/openai")) {
    buffer.Append("/openai");
  }
  constexpr std::string_view kFirstWithResponses = "2025-03-01";
  const bool responses = operation.starts_with("/responses");  // the only operations whose path names no deployment
  if (responses && version < kFirstWithResponses) {
    buffer.Append("/v1");
    buffer.Append(operation);
    return;
  }
  if (!responses) {
    buffer.Append("/deployments/");
    AppendPathSegment(buffer, target.model);
  }
  buffer.Append(operation);
  buffer.Append("?api-version=");
  buffer.Append(version);
}

// "/p/PROVIDER/rest". "/p/openai/v1/models" and "/p/openai/models" mean the same.
void AppendPassthrough(const Target& target, http::Buffer& buffer) {
  std::string_view rest = target.path.substr(3 + target.provider.name.size());
  if (target.provider.base_path.ends_with("/v1") && rest.starts_with("/v1/")) {
    rest.remove_prefix(3);
  }
  buffer.Append(target.provider.base_path);
  buffer.Append(rest.empty() || rest.front() != '/' ? "/" : "");
  buffer.Append(rest);
}

// Google has "/upload" and "/download" before its version. Vertex AI serves all but caches and videos in its beta
// version.
void AppendGoogleCollection(const Target& target, http::Buffer& buffer) {
  constexpr std::string_view kVersion = "/v1beta";
  const bool stored = target.endpoint.handling == Handling::kAccount;
  const std::string_view path = stored ? target.path : target.endpoint.path;
  std::string_view base = target.provider.base_path;

  if (target.provider.dialect == model::Dialect::kVertex) {
    const bool of_model = path.starts_with("/v1beta/models/");
    if (target.endpoint.endpoint != model::Endpoint::kCachedContents && !of_model && base.starts_with("/v1/")) {
      buffer.Append("/v1beta1");
      base.remove_prefix(3);
    }
    buffer.Append(base);
    buffer.Append(of_model ? "/publishers/google" : "");
    buffer.Append(path.substr(path.find(kVersion) + kVersion.size()));
  } else {
    buffer.Append(base.substr(0, base.size() - (base.ends_with(kVersion) ? kVersion.size() : 0)));
    buffer.Append(path);
  }

  if (!stored && !target.path.empty()) {
    buffer.Append("?");
    buffer.Append(target.path);
  }
}

}  // namespace

size_t TargetBytesMax(const Target& target) {
  return 256 + 3 * target.model.size() + target.path.size() + target.translated.size() +
         target.provider.base_path.size() + target.provider.api_version.size();
}

void AppendTarget(const Target& target, http::Buffer& buffer) {
  const model::Provider& provider = target.provider;
  if (target.endpoint.handling == Handling::kPassthrough) {
    AppendPassthrough(target, buffer);
    return;
  }
  if (target.endpoint.dialect == model::Dialect::kGemini && target.endpoint.suffix.empty()) [[unlikely]] {
    AppendGoogleCollection(target, buffer);
    return;
  }
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  const std::string_view operation = target.translated.empty() ? target.endpoint.operation : target.translated;
  if (type.deployments && target.endpoint.handling == Handling::kRelay) {
    AppendDeployment(target, operation, buffer);
    return;
  }
  if (target.is_whole) [[unlikely]] {
    buffer.Append(operation);
    return;
  }
  buffer.Append(provider.base_path);
  buffer.Append(provider::VersionPath(type, provider.base_path));
  if (!target.translated.empty()) {
    buffer.Append(operation);
    return;
  }
  if (target.endpoint.handling == Handling::kAccount) {
    buffer.Append(target.path.substr(3));  // without our own /v1
    return;
  }
  if (provider.dialect == model::Dialect::kVertex) [[unlikely]] {
    buffer.Append("/publishers/google");
  }
  buffer.Append(operation);
  if (target.endpoint.model_in == routes::ModelIn::kPath) {
    AppendPathSegment(buffer, target.model);
    if (target.endpoint.matching == routes::Matching::kAroundModel) {
      buffer.Append(target.endpoint.suffix);
      return;
    }
  }
  buffer.Append(target.path.empty() || target.path_names_model ? "" : "?");
  buffer.Append(target.path);
}

}  // namespace aurora::heads
