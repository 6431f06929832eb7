// Reads a client's request for all translations, and has what they share.
#include "dataplane/translate/media/media.h"

#include <algorithm>
#include <charconv>

#include "dataplane/http/payload/form_parts.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/media/translations.h"
#include "shared/crypto/encoding.h"

namespace aurora::media {
namespace {

// A string with megabytes of media has this much room for what surrounds them, because growing would copy it.
constexpr size_t kRoomBytes = 1024;

// SDKs often label a file as application/octet-stream, so its first bytes decide.
std::string_view TypeOfUpload(const llm::FormPart& part, std::string_view base64) {
  struct Signature {
    size_t at;
    std::string_view bytes;
    std::string_view type;
  };
  constexpr Signature kSounds[] = {{8, "WAVE", "audio/wav"},
                                   {0, "ID3", "audio/mp3"},
                                   {0, "\xff\xfb", "audio/mp3"},
                                   {0, "\xff\xf3", "audio/mp3"},
                                   {0, "\xff\xf2", "audio/mp3"},
                                   {0, "OggS", "audio/ogg"},
                                   {0, "fLaC", "audio/flac"},
                                   {4, "ftypM4A", "audio/mp4"},
                                   {4, "ftypmp4", "audio/mp4"},
                                   {4, "ftypiso", "audio/mp4"},
                                   {0, "\x1a\x45\xdf\xa3", "audio/webm"}};
  for (const Signature& sound : kSounds) {
    if (part.content.substr(std::min(sound.at, part.content.size())).starts_with(sound.bytes)) {
      return sound.type;
    }
  }
  return dialect::MediaTypeOf(base64, part.type.substr(0, part.type.find(';')));
}

// Returns the other fields as a JSON object.
std::string TakeFilesOfForm(std::string_view form, std::vector<File>& files, dialect::Losses& losses) {
  std::string json;
  JsonWriter writer(json);
  memory::Arena arena;
  writer.Object();
  const llm::FormEnd end = llm::ForEachFormPart(form, [&](const llm::FormPart& part) {
    if (part.file) {
      File& file = files.emplace_back(File{part.name, "", crypto::Base64Encode(part.content)});
      dialect::AppendEscaped(file.type, TypeOfUpload(part, file.base64));
    } else {
      writer.Text(dialect::Escape(part.name, arena), dialect::Escape(part.content, arena));
    }
  });
  if (end == llm::FormEnd::kMalformed) {
    losses.Refuse("", "The body must be a complete multipart/form-data form.", "invalid_form");
  }
  writer.EndObject();
  return json;
}

void DropOtherFields(const Row& row, const Request& request) {
  const auto drop_unless_taken = [&](std::string_view name) {
    if (!row.fields.empty() && name != "model" && !HasWord(row.fields, name)) {
      request.losses.Drop(name);
    }
  };
  for (const Json member : request.body) {
    if (member && member.text() != "auto") {
      drop_unless_taken(member.name());
    }
  }
  for (const File& file : request.files) {
    drop_unless_taken(file.field);
  }
}

}  // namespace

Call WriteCall(const Row& row, provider::Type type, std::string_view model, std::string_view body,
               dialect::Losses& losses, std::string_view base_model) {
  const std::string base = LowerCaseName(base_model.empty() ? model : base_model);
  std::vector<File> files;
  const std::string fields = body.starts_with("--") ? TakeFilesOfForm(body, files, losses) : "";
  dialect::JsonTree tree;
  Call call;
  if (dialect::ParseObject(fields.empty() ? body : fields, "", tree, losses)) {
    const Request request{tree.root(), files, model, base, type, losses};
    DropOtherFields(row, request);
    call.body.reserve((files.empty() ? body.size() : body.size() / 3 * 4) + kRoomBytes);
    row.write(request, call);
  }
  return call;
}

Result ReadResult(const Row& row, const Plan& plan, std::string_view body) {
  dialect::JsonTree tree;
  Result result;
  result.body.reserve(body.size() + kRoomBytes);
  row.read({body, tree.Parse(body) ? tree.root() : Json(), plan}, result);
  return result;
}

std::string HostOf(Service service, std::string_view provider_host) {
  constexpr std::string_view kBedrockHost = "bedrock-runtime";
  if (service == Service::kPolly && provider_host.starts_with(kBedrockHost)) {
    return "polly" + std::string(provider_host.substr(kBedrockHost.size()));
  }
  const bool is_vertex = provider_host.ends_with("aiplatform.googleapis.com");
  return service == Service::kDiscoveryEngine && is_vertex ? "discoveryengine.googleapis.com" : "";
}

std::string BasePathOf(Service service, std::string_view provider_path) {
  if (service == Service::kDiscoveryEngine) {  // It ranks in no single region.
    return std::string(provider_path.substr(0, provider_path.rfind("/locations/"))) + "/locations/global";
  }
  return std::string(provider_path);
}

std::string LowerCaseName(std::string_view model) {
  std::string lower(model);
  for (char& c : lower) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  return lower;
}

bool IsVersionBelow(std::string_view model, std::string_view family, std::pair<int, int> version) {
  const size_t at = model.find(family);
  const std::string_view text = at == std::string_view::npos ? "" : model.substr(at + family.size());
  std::pair<int, int> own;
  const auto [rest, error] = std::from_chars(text.begin(), text.end(), own.first);
  if (rest != text.end() && *rest == '.') {
    std::from_chars(rest + 1, text.end(), own.second);
  }
  return error == std::errc() && own < version;
}

std::string ModelPath(const Request& request, std::string_view method) {
  constexpr std::string_view kFolder = "models/";
  std::string path = request.type == provider::Type::kVertex ? "/publishers/google" : "";
  path += request.type == provider::Type::kBedrock ? "/model/" : "/models/";
  dialect::AppendPathSegment(request.model.substr(request.model.starts_with(kFolder) ? kFolder.size() : 0), path);
  return path.append(method);
}

std::string_view RequiredText(const Request& request, std::string_view field) {
  const std::string_view text = request.body[field].text();
  if (text.empty()) {
    request.losses.Refuse(field, "'" + std::string(field) + "' must be a string that is not empty.", "invalid_value");
  }
  return text;
}

int64_t CountOf(const Request& request, std::string_view field) {
  const Json value = request.body[field];
  int64_t count = value.Int().value_or(0);
  const std::string_view digits = value.text();
  if (value.is_string() && std::from_chars(digits.begin(), digits.end(), count).ptr != digits.end()) {
    count = 0;
  }
  if (value && count < 1) {
    constexpr size_t kShownBytesMax = 32;
    const std::string shown = value.raw().size() <= kShownBytesMax ? ", not " + std::string(value.raw()) : "";
    request.losses.Refuse(field, "'" + std::string(field) + "' must be a whole number of at least 1" + shown + ".",
                          "invalid_value");
  }
  return std::max<int64_t>(count, 0);
}

void RejectStream(const Request& request) {
  if (request.body["stream"].is_true() || request.body["stream"].text() == "true") {
    request.losses.Refuse("stream", "This model cannot stream on this route. Omit 'stream'.");
  }
  if (request.body["stream_format"].text() == "sse") {
    request.losses.Refuse("stream_format", "This model cannot send events. Use 'audio' instead of 'sse'.");
  }
}

void WriteInlineData(const File& file, JsonWriter& writer) {
  writer.Object().Object("inlineData").Text("mimeType", file.type).Text("data", file.base64).EndObject().EndObject();
}

std::vector<Json> PartsOf(Json response) {
  std::vector<Json> parts;
  for (const Json part : (*response["candidates"].begin())["content"]["parts"]) {
    if (!part["thought"].is_true()) {
      parts.push_back(part);
    }
  }
  return parts;
}

std::string_view GeminiReasonOf(Json response) {
  const std::string_view reason = (*response["candidates"].begin())["finishReason"].text();
  if (reason.empty()) {
    return response["promptFeedback"]["blockReason"].text();
  }
  return reason == "STOP" ? "" : reason;
}

dialect::Failure NoResult(std::string_view what, std::string_view reason) {
  dialect::Failure failure{.status = 502, .code = "provider_error", .message = {}, .param = {}};
  failure.message.append("The provider returned no ").append(what).append(reason.empty() ? "." : ": ");
  dialect::AppendUnescaped(failure.message, reason);

  // Repeating a request that a filter has stopped would only be billed again.
  constexpr std::string_view kFiltered[] = {"SAFETY", "PROHIBITED", "BLOCKLIST", "RECITATION", "SPII",
                                            "ilter",  "blocked",    "violat",    "NO_IMAGE"};
  if (std::ranges::any_of(kFiltered, [reason](auto word) { return reason.find(word) != std::string_view::npos; })) {
    failure.status = 400;
    failure.code = "content_policy_violation";
  }
  return failure;
}

}  // namespace aurora::media
