// OpenAI's /v1/audio/transcriptions and /translations for Gemini, and for Voxtral on Bedrock.
// Source: the types of google-genai 3.12 and botocore 1.45.
#include <algorithm>

#include "dataplane/translate/ir/other_content.h"
#include "dataplane/translate/media/translations.h"

namespace aurora::media {
namespace {

// Returns the audio. Null: the request is rejected.
const File* PlanTranscript(const Request& request, Call& call) {
  RejectStream(request);
  call.plan.format = request.body["response_format"].text();
  if (call.plan.format == "verbose_json") {
    request.losses.Drop("response_format");
  } else if (!call.plan.format.empty() && !HasWord("json text", call.plan.format)) {
    request.losses.Refuse("response_format", "This model reports no times or speakers. Use 'json' or 'text'.");
  }
  const auto file = std::ranges::find(request.files, "file", &File::field);
  if (file == request.files.end()) {
    request.losses.Refuse("file", "The form must have the audio in its part 'file'.", "invalid_value");
    return nullptr;
  }
  return &*file;
}

// A chat model is told what to do with the audio.
void WriteListeningTask(const Request& request, std::string task, Call& call) {
  const File* const file = PlanTranscript(request, call);
  if (file == nullptr) {
    return;
  }

  task += " Respond with that text alone, and with nothing if there is no speech.";
  if (const std::string_view language = request.body["language"].text(); !language.empty()) {
    task.append(" The spoken language has the ISO 639-1 code ").append(language).append(".");
  }
  if (const std::string_view prompt = request.body["prompt"].text(); !prompt.empty()) {
    task.append(" Use this context only for spelling and style:\\n").append(prompt);
  }

  JsonWriter writer(call.body);
  if (request.type == provider::Type::kBedrock) {
    call.path = ModelPath(request, "/converse");
    writer.Object().Array("messages").Object().Text("role", "user").Array("content").Object().Object("audio");
    writer.Text("format", std::string_view(file->type).substr(file->type.find('/') + 1));
    writer.Object("source").Text("bytes", file->base64).EndObject().EndObject().EndObject();
  } else {
    call.path = ModelPath(request, ":generateContent");
    writer.Object().Array("contents").Object().Text("role", "user").Array("parts");
    WriteInlineData(*file, writer);
  }
  writer.Object().Text("text", task).EndObject().EndArray().EndObject().EndArray().EndObject();
}

// Appends the text of a part of Gemini or a block of Converse. Returns its kind if it has other content instead.
std::string_view AppendSpoken(Json part, std::string& escaped) {
  if (!part["text"].text().empty()) {
    escaped += part["text"].text();
  } else if (const Json segment = part["audioTranscription"]) {
    dialect::AppendTranscription(segment, /*continues=*/!escaped.empty() && escaped.back() != ' ', escaped);
  } else if (!part["reasoningContent"]) {
    return dialect::OtherContentOf(part);
  }
  return {};
}

}  // namespace

// A transcription model takes no prompt.
void WriteSpeechRecognition(const Request& request, Call& call) {
  const File* const file = PlanTranscript(request, call);
  if (file == nullptr) {
    return;
  }

  call.path = ModelPath(request, ":generateContent");
  JsonWriter writer(call.body);
  writer.Object().Array("contents").Object().Text("role", "user").Array("parts");
  WriteInlineData(*file, writer);
  writer.EndArray().EndObject().EndArray().Object("generationConfig").Object("audioTranscriptionConfig");
  if (const std::string_view language = request.body["language"].text(); !language.empty()) {
    writer.Array("languageCodes").Text(language).EndArray();
  }
  writer.EndObject().EndObject().EndObject();
}

void WriteTranscription(const Request& request, Call& call) {
  WriteListeningTask(request, "Transcribe the speech in this audio word for word, in its own language.", call);
}

void WriteEnglishTranslation(const Request& request, Call& call) {
  if (request.base_model.contains("transcribe")) {
    request.losses.Refuse("model", "This model only transcribes. Use /v1/audio/transcriptions, or a chat model.",
                          "unsupported_operation");
  }
  WriteListeningTask(request, "Translate the speech in this audio into English.", call);
}

void ReadTranscript(const Response& response, Result& result) {
  const Json document = response.document;
  std::vector<Json> parts = PartsOf(document);
  for (const Json block : document["output"]["message"]["content"]) {
    parts.push_back(block);
  }
  std::string escaped;
  std::string_view unknown;
  for (const Json part : parts) {
    const std::string_view kind = AppendSpoken(part, escaped);
    unknown = kind.empty() ? unknown : kind;
  }

  // A client could not tell that a transcript has been cut short.
  const std::string_view stop = document["stopReason"].text();
  const std::string_view reason = stop.empty() || stop == "end_turn" ? GeminiReasonOf(document) : stop;
  if (!reason.empty() || (stop.empty() && document["candidates"].empty())) {
    result.failure = NoResult("complete transcript", reason);
    return;
  }

  std::string text;
  dialect::AppendUnescaped(text, escaped);
  text.erase(text.find_last_not_of(" \r\n") + 1);

  // An empty transcript means silence, so it must not stand for content that could not be read.
  if (text.empty() && !unknown.empty()) {
    result.failure = NoResult("transcript", "");
    result.failure.message = dialect::UnknownContentMessage(unknown);
    return;
  }
  if (response.plan.format == "text") {
    result.body = text + "\n";
    result.content_type = "text/plain; charset=utf-8";
    return;
  }
  result.body = R"({"text":")";
  dialect::AppendEscaped(result.body, text);
  result.body += "\"}";
}

}  // namespace aurora::media
