#include "dataplane/translate/translator/request_media.h"

#include <algorithm>
#include <string>

#include "dataplane/base/json/json.h"
#include "dataplane/http/payload/failure_class.h"
#include "dataplane/translate/ir/text.h"
#include "shared/base/request_features.h"

namespace aurora::dialect {
namespace {

struct MediumName {
  std::string_view name;
  uint8_t medium;
};

// The values of a part's `type`. The first three are also how media types begin, and the blocks of Converse.
constexpr MediumName kMediaParts[] = {
    {"image", kHasImage},       {"audio", kHasAudio},       {"video", kHasVideo},
    {"image_url", kHasImage},   {"audio_url", kHasAudio},   {"video_url", kHasVideo},
    {"input_image", kHasImage}, {"input_audio", kHasAudio}, {"input_video", kHasVideo},
};

// The members that lead from a conversation to its parts, and from the result of a tool to the parts inside it.
constexpr std::string_view kPartHolders[] = {"content", "parts", "output", "toolResult", "functionResponse"};

// In lower case.
constexpr std::string_view kUnsupportedMediaPhrases[] = {
    "is not a multimodal model",                      // vLLM
    "at most 0 image",                                // vLLM
    "at most 0 audio",                                // vLLM
    "at most 0 video",                                // vLLM
    "unknown part type",                              // vLLM
    "does not support image",                         // Ollama, LM Studio, Fireworks
    "does not support multimodal",                    // Ollama
    "does not support vision",                        // Together
    "does not support audio",                         // OpenAI
    "is only supported by certain models",            // OpenAI
    "expected to be either text or image_url",        // OpenAI
    "image input is not supported",                   // llama.cpp
    "audio input is not supported",                   // llama.cpp
    "image inputs are not supported",                 // xAI
    "image input is not enabled",                     // Mistral
    "input modality is not enabled",                  // Gemini
    "unknown variant `",                              // DeepSeek
    "content must be a string",                       // Groq
    "no endpoints found that support",                // OpenRouter
    "doesn't support the image",                      // Bedrock
    "doesn't support the video",                      // Bedrock
    "doesn't support documents",                      // Bedrock
    "image content is not supported for this model",  // Cohere
};

uint8_t MediumNamed(std::string_view name) {
  const MediumName* const found = std::ranges::find(kMediaParts, name, &MediumName::name);
  return found == std::end(kMediaParts) ? 0 : found->medium;
}

// `type` is a media type, or a data URL.
uint8_t MediumOfType(std::string_view type) {
  constexpr std::string_view kScheme = "data:";
  constexpr size_t kTypeBytesMax = 32;
  type = type.substr(type.starts_with(kScheme) ? kScheme.size() : 0, kTypeBytesMax);
  if (type.starts_with("application/pdf") || type.starts_with("application\\/pdf")) {
    return kHasPdf;
  }
  return MediumNamed(type.substr(0, type.find_first_of("/\\")));
}

// A document that is plain text needs nothing of the model.
uint8_t MediumOfFile(Json part) {
  if (part["file_url"] || part["source"]["url"]) {
    return kHasPdf;
  }
  const Json file = part["file"] ? part["file"] : part;
  return MediumOfType(part["source"] ? part["source"]["media_type"].text() : file["file_data"].text());
}

// Gemini and Converse name the kind of a part by its member.
uint8_t MediumOfMember(Json member) {
  const std::string_view name = member.name();
  if (SameName(name, "inlineData") || SameName(name, "fileData")) {
    return MediumOfType(member[member["mimeType"] ? "mimeType" : "mime_type"].text());
  }
  if (!member["source"]) {
    return 0;
  }
  return name == "document" && member["format"].text() == "pdf" ? kHasPdf : MediumNamed(name);
}

uint8_t MediaOfParts(Json value) {
  uint8_t media = 0;
  if (value.is_array()) {
    for (const Json element : value) {
      media |= MediaOfParts(element);
    }
    return media;
  }

  const std::string_view type = value["type"].text();
  const bool is_file = type == "file" || type == "input_file" || type == "document";
  media = is_file ? MediumOfFile(value) : MediumNamed(type);
  for (const Json member : value) {
    const auto is_holder = [member](std::string_view name) { return SameName(member.name(), name); };
    media |= std::ranges::any_of(kPartHolders, is_holder) ? MediaOfParts(member) : MediumOfMember(member);
  }
  return media;
}

}  // namespace

uint8_t MediaOfConversation(std::string_view body) {
  JsonTree tree;
  uint8_t media = 0;
  if (tree.Parse(body)) {
    for (const std::string_view list : {"messages", "input", "contents"}) {
      media |= MediaOfParts(tree.root()[list]);
    }
  }
  return media;
}

bool SaysMediaAreUnsupported(std::string_view error) {
  std::string lower(error.substr(0, llm::kErrorBytesMax));
  for (char& c : lower) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  return std::ranges::any_of(kUnsupportedMediaPhrases,
                             [&lower](std::string_view phrase) { return lower.contains(phrase); });
}

}  // namespace aurora::dialect
