// Translations of requests, answers and streams, for every reader with every writer. The first byte chooses. Bits 0 and
// 1 are the client's protocol, bits 2 and 3 the provider's. Bits 4 and 5 say what the rest is: a request, a whole
// answer, or the data of a stream's events, one a line. Bit 6 chooses Converse as the provider, or Cohere if bit 2 is
// set; bit 7 does so for the client, with bit 0. Each line of Converse's streams starts with the type of the event.
// Laws: what is written is valid JSON, the same input gives the same bytes, a stream always comes to an end, and the
// output and the work are at most a constant times the bytes of the input, plus a constant. The translator enforces its
// bounds on output, so no input may reach them.
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/translator/context_room.h"
#include "dataplane/translate/translator/count.h"
#include "dataplane/translate/translator/dropped_fields.h"
#include "dataplane/translate/translator/embeddings.h"
#include "dataplane/translate/translator/null_fields.h"
#include "dataplane/translate/translator/request_media.h"
#include "dataplane/translate/translator/translate.h"
#include "shared/base/check.h"
#include "tests/fuzz/linear.h"

namespace aurora::dialect {
namespace {

void CheckJson(std::string_view text) {
  JsonTree tree;
  AURORA_CHECK(tree.Parse(text));
}

void CheckRequestSize(const TranslatedRequest& out, std::string_view body) {
  AURORA_CHECK(BytesOf(out) <= RequestBytesMax(body.size()));
  AURORA_CHECK(out.refusal.message.find(" bytes; at most ") == std::string::npos);  // that of CheckWritten
}

void CheckResponseSize(const AnswerTranslator& translator, std::string_view out, size_t input_bytes) {
  AURORA_CHECK(out.size() <= ResponseBytesMax(input_bytes));
  AURORA_CHECK(translator.failure().message != ResponseTooLarge().message);
}

void CheckRequest(Protocol client, Protocol provider, std::string_view body) {
  Workspace workspace;
  RequestFacts facts;
  // By protocol; the size of the body chooses among them.
  using Type = aurora::provider::Type;
  constexpr std::pair<Type, std::string_view> kModels[][3] = {
      {{Type::kOpenAi, "gpt-5.6"}, {Type::kMistral, "mistral-large"}, {Type::kOpenRouter, "claude-sonnet-4.6"}},
      {{Type::kOpenAi, "o3"}, {Type::kOpenAi, "gpt-5-codex"}, {Type::kOpenAi, "m"}},
      {{Type::kAnthropic, "claude-sonnet-4-5"},
       {Type::kAnthropic, "claude-opus-4"},
       {Type::kAnthropic, "claude-opus-5"}},
      {{Type::kGemini, "gemini-3-pro"}, {Type::kGemini, "gemini-2.5-pro"}, {Type::kGemini, "gemma-3"}},
      {{Type::kBedrock, "claude-opus-4-8"}, {Type::kBedrock, "llama4"}, {Type::kBedrock, "nova-2-lite"}},
      {{Type::kCohere, "command-a-reasoning"}, {Type::kCohere, "command-a"}, {Type::kCohere, "m"}}};
  std::tie(facts.type, facts.model) = kModels[static_cast<size_t>(provider)][body.size() % 3];
  facts.provider = "p";
  TranslatedRequest out;
  if (!TranslateRequest(workspace, client, provider, body, facts, out)) {
    AURORA_CHECK(out.refusal.status == 400 && !out.refusal.message.empty() && out.body.empty());
    CheckRequestSize(out, body);
    return;
  }
  CheckJson(out.body);
  CheckRequestSize(out, body);
  AURORA_CHECK(out.dropped.find_first_of("\r\n") == std::string::npos);
  TranslatedRequest again;
  AURORA_CHECK(TranslateRequest(workspace, client, provider, body, facts, again) && again.body == out.body);
  TranslateRequest(workspace, provider, client, out.body, facts, again);
  CheckRequestSize(again, out.body);
  CountPlan count;
  count.provider = provider;
  if (TranslateCount(workspace, client, body, facts, count, again)) {
    AURORA_CHECK(count.estimate > 0);
    AURORA_CHECK(again.body.empty() == count.estimated);
    CheckRequestSize(again, body);
  }
}

void CheckEmbeddings(Protocol client, Protocol provider, std::string_view body) {
  Workspace workspace;
  RequestFacts facts;
  facts.model = "m";
  EmbeddingPlan plan;
  plan.provider = provider;
  TranslatedRequest out;
  TranslateEmbeddings(workspace, client, body, facts, plan, out);
  CheckRequestSize(out, body);
}

// Vertex AI's Claude and Bedrock take only the bytes of files.
void CheckFiles(Protocol client, Protocol provider, std::string_view body) {
  Workspace workspace;
  Files files;
  RequestFacts facts;
  facts.model = "claude-sonnet-4-5";
  facts.type = aurora::provider::Type::kVertex;
  facts.files = &files;
  TranslatedRequest out;
  if (TranslateRequest(workspace, client, provider, body, facts, out) && out.waits) {
    AURORA_CHECK(!files.empty() && files.size() <= kFilesMax && out.body.empty());
    for (File& file : files) {
      file.media_type = "image/png";
      file.data = "iVBORw0KGgo=";
    }
    if (TranslateRequest(workspace, client, provider, body, facts, out)) {
      AURORA_CHECK(!out.waits);
      CheckJson(out.body);
      CheckRequestSize(out, body);  // the files are shorter than their addresses and what stands around them
    }
  }
}

AnswerTranslator TranslatorFor(Protocol client, Protocol provider, bool stream) {
  AnswerFacts facts;
  facts.client = client;
  facts.provider = provider;
  facts.model = "m";
  facts.provider_name = "p";
  facts.plan.stream = stream;
  facts.plan.stream_usage = true;
  facts.plan.tools.push_back({.sent = "f", .name = "g", .space = "s", .free_text = true, .is_format = false});
  facts.plan.tools.push_back({.sent = "answer", .name = {}, .space = {}, .free_text = false, .is_format = true});
  facts.plan.tools.push_back({.sent = "shell", .name = "shell", .space = {}, .built_in = 3});
  return AnswerTranslator(std::move(facts));
}

void CheckAnswer(Protocol client, Protocol provider, std::string_view body) {
  Workspace workspace;
  for (const int status : {200, 400, 529}) {
    AnswerTranslator translator = TranslatorFor(client, provider, false);
    std::string out;
    translator.ReadWhole(workspace, status, body, out);
    CheckJson(out);
    CheckResponseSize(translator, out, body.size());
  }
}

void CheckStream(Protocol client, Protocol provider, std::string_view lines) {
  Workspace workspace;
  AnswerTranslator translator = TranslatorFor(client, provider, true);
  const size_t input_bytes = lines.size();
  std::string out;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    translator.ReadEvent(workspace, "data: " + std::string(line) + "\n\n", out);
  }
  const AnswerTranslator::State state = translator.End(workspace, out);
  AURORA_CHECK(state != AnswerTranslator::State::kOpen);
  AURORA_CHECK(out.empty() == (state == AnswerTranslator::State::kFailed));
  CheckResponseSize(translator, out, input_bytes);
  if (client == Protocol::kConverse) {
    for (std::string_view rest = out; !rest.empty();) {
      const size_t size = aurora::llm::FrameBytes(rest);
      AURORA_CHECK(size <= rest.size() && aurora::llm::ReadFrame(rest.substr(0, size)).valid);
      CheckJson(aurora::llm::ReadFrame(rest.substr(0, size)).payload);
      rest.remove_prefix(size);
    }
    return;
  }
  for (size_t at = out.find("data: {"); at != std::string::npos; at = out.find("\ndata: {", at)) {
    at = out.find('{', at);
    CheckJson(std::string_view(out).substr(at, out.find("\n\n", at) - at));
  }
}

void CheckFrames(std::string_view lines) {
  aurora::llm::ReadFrame(lines);
  Answer answer;
  OpenBlocks open;
  const std::vector<ToolName> tools;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    const size_t space = std::min(line.find(' '), line.size());
    aurora::llm::Frame frame;
    frame.type = line.substr(0, space);
    frame.exception = frame.type.ends_with("Exception");
    JsonTree tree;
    std::vector<Event> events;
    aurora::memory::Arena arena;
    AnswerSink sink(answer, open, tools, events, arena, "x");
    if (tree.Parse(line.substr(space))) {
      ReadConverseEvent(frame, tree.root(), sink);
    }
  }
}

// The input serves as both the request and the error that it has caused.
void CheckRemovals(std::string_view body) {
  std::string without_nulls(body);
  OmitNulls(without_nulls);
  if (without_nulls != body) {
    CheckJson(without_nulls);
    AURORA_CHECK(NamesOfNulls(without_nulls).empty());
  }

  const std::vector<std::string> paths = {"temperature", "messages.content.type", "tools[*].name"};
  Losses losses;
  CheckJson(WithoutFields(body, paths, losses).value_or("{}"));

  const int64_t room = RoomAfter(body, body);
  AURORA_CHECK(room == 0 || (room >= kRoomMin && room < TokenLimitOf(body)));
  MediaOfConversation(body);
}

void CheckInput(uint8_t choice, std::string_view input) {
  const auto protocol = [](bool later, int bits) {
    return !later ? static_cast<Protocol>(bits & 3) : (bits & 1) != 0 ? Protocol::kCohere : Protocol::kConverse;
  };
  const Protocol client = protocol((choice & 0x80) != 0, choice);
  const Protocol provider = protocol((choice & 0x40) != 0, choice >> 2);
  const std::vector<char> copy(input.begin(), input.end());  // so that reading past its end is found
  const std::string_view text(copy.data(), copy.size());
  switch ((choice >> 4) & 3) {
    case 0:
      CheckRequest(client, provider, text);
      CheckEmbeddings(client, provider, text);
      CheckFiles(client, provider, text);
      CheckRemovals(text);
      break;
    case 1:
      CheckAnswer(client, provider, text);
      break;
    default:
      provider == Protocol::kConverse ? CheckFrames(text) : CheckStream(client, provider, text);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) {
    aurora::fuzz::CheckLinear({reinterpret_cast<const char*>(data) + 1, size - 1},
                              [data](std::string_view input) { CheckInput(data[0], input); });
  }
  return 0;
}

}  // namespace aurora::dialect
