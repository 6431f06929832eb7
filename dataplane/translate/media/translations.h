// The functions that the rows of table.cc name, and what they share. Thread: pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/media/media.h"

namespace aurora::media {

using dialect::JsonWriter;

// azure_images.cc
void WriteMaiImage(const Request& request, Call& call);
void WriteMaiEdit(const Request& request, Call& call);
void WriteFluxImage(const Request& request, Call& call);
void ReadAzureImages(const Response& response, Result& result);

// images.cc
void WriteGeminiImage(const Request& request, Call& call);
void WriteStabilityImage(const Request& request, Call& call);
void ReadGeminiImages(const Response& response, Result& result);
void ReadStabilityImages(const Response& response, Result& result);

// speech.cc
void WriteGeminiSpeech(const Request& request, Call& call);
void WritePolly(const Request& request, Call& call);
void ReadGeminiSpeech(const Response& response, Result& result);
void ReadPolly(const Response& response, Result& result);

// transcripts.cc
void WriteTranscription(const Request& request, Call& call);
void WriteSpeechRecognition(const Request& request, Call& call);
void WriteEnglishTranslation(const Request& request, Call& call);
void ReadTranscript(const Response& response, Result& result);

// rerank.cc
void WriteBedrockRerank(const Request& request, Call& call);
void WriteAzureRerank(const Request& request, Call& call);
void WriteVertexRerank(const Request& request, Call& call);
void ReadRanking(const Response& response, Result& result);

// ocr.cc
void WriteVertexOcr(const Request& request, Call& call);
void ReadOcr(const Response& response, Result& result);

// media.cc
bool HasWord(std::string_view list, std::string_view word);
std::string LowerCaseName(std::string_view model);
// Compares the version that follows `family` in the name. A model without one counts as the newest.
bool IsVersionBelow(std::string_view model, std::string_view family, std::pair<int, int> version);
// Returns the path of a method of one of Google's models, or that of an operation of a model on Bedrock.
std::string ModelPath(const Request& request, std::string_view method);
// Returns the content of a string that the request must have.
std::string_view RequiredText(const Request& request, std::string_view field);
// Returns a positive whole number of the request, or 0 if it has none.
int64_t CountOf(const Request& request, std::string_view field);
void RejectStream(const Request& request);
// Writes a part of Gemini's content.
void WriteInlineData(const File& file, JsonWriter& writer);
// Returns the parts of Gemini's first candidate, without its thoughts.
std::vector<Json> PartsOf(Json response);
// For a response that has no `what`. `reason` is the provider's, with its escapes; "": it has given none.
dialect::Failure NoResult(std::string_view what, std::string_view reason);
// Returns the reason for which Gemini has blocked or ended its response. "": it is complete.
std::string_view GeminiReasonOf(Json response);

}  // namespace aurora::media
