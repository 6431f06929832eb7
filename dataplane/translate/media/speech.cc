// OpenAI's /v1/audio/speech for Gemini and Amazon Polly. Source: the types of google-genai 3.12 and botocore 1.45.
#include <algorithm>
#include <charconv>
#include <optional>

#include "dataplane/translate/media/translations.h"
#include "shared/crypto/encoding.h"

namespace aurora::media {
namespace {

// Applications offer only OpenAI's voices, so each stands for a similar one. Other names are passed on.
struct Voice {
  std::string_view openai;
  std::string_view gemini;
  // Each of Polly's engines has its own voices.
  std::string_view neural;
  std::string_view generative;
  std::string_view standard;
  std::string_view long_form;
};
constexpr Voice kVoices[] = {
    {"alloy", "Kore", "Joanna", "Joanna", "Joanna", "Danielle"},
    {"ash", "Orus", "Stephen", "Stephen", "Joey", "Gregory"},
    {"ballad", "Algieba", "Brian", "Stephen", "Brian", "Gregory"},
    {"cedar", "Iapetus", "Matthew", "Matthew", "Matthew", "Gregory"},
    {"coral", "Aoede", "Ruth", "Ruth", "Kendra", "Ruth"},
    {"echo", "Puck", "Matthew", "Matthew", "Matthew", "Gregory"},
    {"fable", "Umbriel", "Amy", "Amy", "Amy", "Ruth"},
    {"marin", "Despina", "Ruth", "Ruth", "Kendra", "Ruth"},
    {"nova", "Leda", "Salli", "Salli", "Salli", "Danielle"},
    {"onyx", "Charon", "Matthew", "Matthew", "Matthew", "Gregory"},
    {"sage", "Sulafat", "Danielle", "Danielle", "Kimberly", "Danielle"},
    {"shimmer", "Zephyr", "Joanna", "Joanna", "Joanna", "Ruth"},
    {"verse", "Fenrir", "Stephen", "Stephen", "Joey", "Gregory"},
};

constexpr uint32_t kOpenAiSampleRate = 24'000;
constexpr uint32_t kPollySampleRate = 16'000;  // It has no higher one for PCM.

std::string_view VoiceAt(const Request& request, std::string_view Voice::* vendor) {
  const std::string_view name = RequiredText(request, "voice");
  const Voice* const voice = std::ranges::find(kVoices, name, &Voice::openai);
  return voice == std::end(kVoices) ? name : voice->*vendor;
}

std::string_view PollyVoice(const Request& request, std::string_view engine) {
  if (engine == "generative") {
    return VoiceAt(request, &Voice::generative);
  }
  if (engine == "standard") {
    return VoiceAt(request, &Voice::standard);
  }
  return VoiceAt(request, engine == "long-form" ? &Voice::long_form : &Voice::neural);
}

// Chooses the first of `formats` if the client's is not among them. Players recognize a format by its bytes.
void PlanSound(const Request& request, std::string_view formats, Plan& plan) {
  RejectStream(request);
  if (request.body["speed"].Number().value_or(1) != 1) {
    request.losses.Drop("speed");
  }
  plan.format = request.body["response_format"] ? request.body["response_format"].text() : "mp3";
  if (!HasWord(formats, plan.format)) {
    request.losses.Drop("response_format");
    plan.format = formats.substr(0, formats.find(' '));
  }
}

// The samples are mono, with 16 bits.
void WriteWav(std::string_view samples, uint32_t rate, Result& result) {
  std::string& out = result.body;
  const auto append = [&out](size_t value, int bytes) {
    for (int i = 0; i < bytes; ++i) {
      out += static_cast<char>(value >> (8 * i));
    }
  };
  constexpr size_t kHeaderBytes = 36;
  out = "RIFF";
  append(kHeaderBytes + samples.size(), 4);
  out += "WAVEfmt ";
  append(16, 4);  // the size of this chunk
  append(1, 2);   // PCM
  append(1, 2);   // channels
  append(rate, 4);
  append(size_t{2} * rate, 4);  // bytes per second
  append(2, 2);                 // bytes per sample
  append(16, 2);                // bits per sample
  out += "data";
  append(samples.size(), 4);
  out += samples;
  result.content_type = "audio/wav";
}

}  // namespace

void WriteGeminiSpeech(const Request& request, Call& call) {
  PlanSound(request, "wav pcm", call.plan);
  call.path = ModelPath(request, ":generateContent");

  // Older models take the style from the words before the text. Newer ones would read those aloud.
  const std::string_view style = request.body["instructions"].text();
  const bool is_older = IsVersionBelow(request.base_model, "gemini-", {3, 8});
  std::string text(is_older ? style : "");
  text.append(text.empty() ? "" : ":\\n").append(RequiredText(request, "input"));
  JsonWriter writer(call.body);
  writer.Object().Array("contents").Object().Text("role", "user").Array("parts").Object().Text("text", text);
  if (!is_older && !style.empty()) {
    writer.Object("speechMetadata").Text("style", style).EndObject();
  }
  writer.EndObject().EndArray().EndObject().EndArray();
  writer.Object("generationConfig").Raw("responseModalities", R"(["AUDIO"])");
  writer.Object("speechConfig").Object("voiceConfig").Object("prebuiltVoiceConfig");
  writer.Text("voiceName", VoiceAt(request, &Voice::gemini));
  writer.EndObject().EndObject().EndObject().EndObject().EndObject();
}

void ReadGeminiSpeech(const Response& response, Result& result) {
  constexpr std::string_view kRate = "rate=";
  std::string samples;
  uint32_t rate = kOpenAiSampleRate;
  for (const Json part : PartsOf(response.document)) {
    std::string base64;
    dialect::AppendUnescaped(base64, part["inlineData"]["data"].text());
    samples += crypto::Base64Decode(base64).value_or("");
    const std::string_view type = part["inlineData"]["mimeType"].text();
    if (const size_t at = type.find(kRate); at != std::string_view::npos) {
      std::from_chars(type.begin() + at + kRate.size(), type.end(), rate);
    }
  }

  // Some models return a WAV file instead of bare samples.
  constexpr size_t kChunkHeaderBytes = 8;
  if (const size_t data = samples.starts_with("RIFF") ? samples.find("data") : std::string::npos;
      data != std::string::npos) {
    samples.erase(0, data + kChunkHeaderBytes);
  }
  if (samples.empty()) {
    result.failure = NoResult("audio", GeminiReasonOf(response.document));
  } else if (response.plan.format == "pcm") {
    result.body = std::move(samples);
    result.content_type = "audio/pcm";
  } else {
    WriteWav(samples, rate, result);
  }
}

// The model's name is "polly-" and an engine.
void WritePolly(const Request& request, Call& call) {
  if (request.body["response_format"].text() == "pcm") {
    request.losses.Refuse("response_format", "This model has no 'pcm' with 24 kHz. Use 'wav', 'mp3' or 'opus'.");
  }
  PlanSound(request, "mp3 wav opus", call.plan);
  call.path = "/v1/speech";

  std::string engine;
  dialect::AppendEscaped(engine, request.model.substr(request.model.find('-') + 1));
  JsonWriter writer(call.body);
  writer.Object().Text("Engine", engine).Text("Text", RequiredText(request, "input"));
  writer.Text("VoiceId", PollyVoice(request, engine));
  if (call.plan.format == "wav") {
    writer.Text("OutputFormat", "pcm").Text("SampleRate", std::to_string(kPollySampleRate));
  } else {
    writer.Text("OutputFormat", call.plan.format == "opus" ? "ogg_opus" : "mp3");
  }
  writer.EndObject();
}

void ReadPolly(const Response& response, Result& result) {
  if (response.bytes.empty()) {
    result.failure = NoResult("audio", "");
  } else if (response.plan.format == "wav") {
    WriteWav(response.bytes, kPollySampleRate, result);
  } else {
    result.body = response.bytes;
    result.content_type = response.plan.format == "opus" ? "audio/ogg" : "audio/mpeg";
  }
}

}  // namespace aurora::media
