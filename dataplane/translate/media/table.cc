// Every translation of a route for media. docs/reference/capabilities.md is printed from this table.
#include <algorithm>

#include "dataplane/translate/media/translations.h"

namespace aurora::media {
namespace {

constexpr std::string_view kGoogleTypes = "gemini vertex";
constexpr std::string_view kImageFields = "prompt n size response_format stream";
constexpr std::string_view kEditFields = "prompt n size response_format stream image image[] images mask";
constexpr std::string_view kFluxModels = "flux.2 flux-2 flux2";
constexpr std::string_view kFluxFields =
    "prompt n size response_format stream image image[] images mask output_format seed steps guidance safety_tolerance";
constexpr std::string_view kSpeechFields = "input voice response_format speed stream_format";
constexpr std::string_view kTranscriptFields = "file language prompt response_format stream";
constexpr std::string_view kRerankFields = "query documents top_n return_documents";

// The first row that matches applies.
constexpr Row kMediaRows[] = {
    {"/images/generations", kGoogleTypes, "-image banana", "generateContent", "tokens", kImageFields, WriteGeminiImage,
     ReadGeminiImages},
    {"/images/generations", "bedrock", "stability.sd3 stable-image-core stable-image-ultra", "InvokeModel", "images",
     "prompt n size response_format stream output_format", WriteStabilityImage, ReadStabilityImages},
    {"/images/edits", kGoogleTypes, "-image banana", "generateContent", "tokens", kEditFields, WriteGeminiImage,
     ReadGeminiImages},
    {"/images/generations", "azure", "mai-image", "MAI's", "tokens", kImageFields, WriteMaiImage, ReadAzureImages},
    {"/images/edits", "azure", "mai-image", "MAI's", "tokens",
     "prompt n response_format stream image image[] images mask", WriteMaiEdit, ReadAzureImages},
    {"/images/generations", "azure", kFluxModels, "Black Forest Labs'", "images", kFluxFields, WriteFluxImage,
     ReadAzureImages},
    {"/images/edits", "azure", kFluxModels, "Black Forest Labs'", "images", kFluxFields, WriteFluxImage,
     ReadAzureImages},
    {"/audio/speech", kGoogleTypes, "tts", "generateContent", "tokens",
     "input voice response_format speed stream_format instructions", WriteGeminiSpeech, ReadGeminiSpeech},
    {"/audio/speech", "bedrock", "polly-", "Amazon Polly", "characters", kSpeechFields, WritePolly, ReadPolly,
     Service::kPolly},
    {"/audio/transcriptions", kGoogleTypes, "transcribe", "generateContent", "tokens",
     "file language response_format stream", WriteSpeechRecognition, ReadTranscript},
    {"/audio/transcriptions", kGoogleTypes, "gemini", "generateContent", "tokens", kTranscriptFields,
     WriteTranscription, ReadTranscript},
    {"/audio/transcriptions", "bedrock", "voxtral", "Converse", "tokens", kTranscriptFields, WriteTranscription,
     ReadTranscript},
    {"/audio/translations", kGoogleTypes, "gemini", "generateContent", "tokens", kTranscriptFields,
     WriteEnglishTranslation, ReadTranscript},
    {"/audio/translations", "bedrock", "voxtral", "Converse", "tokens", kTranscriptFields, WriteEnglishTranslation,
     ReadTranscript},
    {"/rerank", "bedrock", "rerank", "InvokeModel", "searches",
     "query documents top_n return_documents max_tokens_per_doc", WriteBedrockRerank, ReadRanking},
    {"/rerank", "azure", "", "Cohere's version 2; `/v2/rerank` is relayed", "searches",
     "query documents top_n return_documents max_tokens_per_doc", WriteAzureRerank, ReadRanking},
    {"/rerank", "vertex", "semantic-ranker", "the ranking API", "searches", kRerankFields, WriteVertexRerank,
     ReadRanking, Service::kDiscoveryEngine},
    {"/ocr", "vertex", "mistral-ocr", "rawPredict", "pages", "", WriteVertexOcr, ReadOcr},
};

template <class Test>
bool AnyWord(std::string_view list, Test test) {
  while (!list.empty()) {
    const std::string_view word = list.substr(0, list.find(' '));
    if (test(word)) {
      return true;
    }
    list.remove_prefix(std::min(word.size() + 1, list.size()));
  }
  return false;
}

bool RowApplies(const Row& row, provider::Type type, std::string_view operation) {
  return row.operation == operation && HasWord(row.types, provider::InfoOf(type).name);
}

}  // namespace

bool HasWord(std::string_view list, std::string_view word) {
  return AnyWord(list, [word](std::string_view one) { return one == word; });
}

std::span<const Row> Rows() {
  return kMediaRows;
}

bool Serves(provider::Type type, std::string_view operation, std::string_view path) {
  if (type == provider::Type::kAzure && path == "/v2/rerank") {
    return false;  // Azure has this version itself.
  }
  return std::ranges::any_of(kMediaRows, [&](const Row& row) { return RowApplies(row, type, operation); });
}

const Row* Find(provider::Type type, std::string_view operation, std::string_view model) {
  const std::string name = LowerCaseName(model);
  const auto in_name = [&name](std::string_view part) { return name.contains(part); };
  for (const Row& row : kMediaRows) {
    if (RowApplies(row, type, operation) && (row.models.empty() || AnyWord(row.models, in_name))) {
      return &row;
    }
  }
  return nullptr;
}

std::string ModelsOf(provider::Type type, std::string_view operation) {
  std::string names;
  for (const Row& row : kMediaRows) {
    AnyWord(RowApplies(row, type, operation) ? row.models : "", [&names](std::string_view part) {
      names.append(names.empty() ? "*" : ", *").append(part).append("*");
      return false;
    });
  }
  return names;
}

}  // namespace aurora::media
