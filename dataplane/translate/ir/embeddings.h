// A request for embeddings and its response, in the form that every protocol is read into and written from.
// Thread: pure. Lifetime: as dataplane/translate/ir/message.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/protocol_info.h"

namespace aurora::dialect {

inline constexpr size_t kEmbeddingTextsMax = 100;

struct Purpose {
  std::string_view word;  // Cohere's input_type, which some clients send to others too
  std::string_view task;  // Gemini's taskType
};

inline constexpr Purpose kPurposes[] = {
    {"search_document", "RETRIEVAL_DOCUMENT"},
    {"search_query", "RETRIEVAL_QUERY"},
    {"classification", "CLASSIFICATION"},
    {"clustering", "CLUSTERING"},
};

struct EmbeddingRequest {
  std::vector<std::string_view> texts;
  Json dimensions;
  const Purpose* purpose = nullptr;
};

struct Embeddings {
  std::vector<std::string_view> values;  // JSON arrays of numbers
  int64_t tokens = 0;
};

// What the answer's translation must know about the request.
struct EmbeddingPlan {
  bool base64 = false;                    // an OpenAI client wants the numbers as base64 of little-endian floats
  bool single = false;                    // a Gemini client has used embedContent, which gives one embedding
  Protocol provider = Protocol::kGemini;  // kChat stands for OpenAI
  int64_t tokens = 0;                     // that the answer reports; 0 = none
};

// The request for a provider.
struct EmbeddingCall {
  std::string_view model;          // the provider's name of the model
  std::string_view escaped_model;  // the same as the content of a JSON string
  const provider::Capabilities& capabilities;
  std::string& body;
  std::vector<std::string>& more;  // see TranslatedRequest
  std::string& operation;
  provider::Type type;
};

struct EmbeddingClient {
  std::string_view list = kRequired;  // the member with the texts
  void (*read)(Json body, EmbeddingPlan& plan, EmbeddingRequest& request, memory::Arena& arena,
               Losses& losses) = kRequired;
  void (*write)(const Embeddings& answer, const EmbeddingPlan& plan, std::string_view model,
                JsonWriter& writer) = kRequired;
};

struct EmbeddingProvider {
  size_t (*texts_max)(const Capabilities& capabilities) = kRequired;
  void (*write)(const EmbeddingRequest& request, const EmbeddingCall& call, Losses& losses) = kRequired;
  Embeddings (*read)(Json document) = kRequired;
};

}  // namespace aurora::dialect
