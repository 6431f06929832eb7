// Google's generateContent: requests, answers and streams, to and from the neutral message.
// Source: https://ai.google.dev/api/generate-content and the types of google-genai (python 3.10, js 2.32).
// Thread: pure. Errors: requests that cannot be carried over are refused in Losses; malformed answers fail the sink.
// Bounds: those of dataplane/translate/ir/message.h and dataplane/translate/ir/answer.h.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/answer_head.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"
#include "dataplane/translate/ir/protocol_info.h"
#include "dataplane/translate/ir/thinking.h"

namespace aurora::dialect {

struct Decision;  // dataplane/translate/ir/decisions.h
const Decision& GeminiDecisions();

extern const ProtocolInfo kGeminiProtocol;
extern const ErrorFormat kGeminiErrorFormat;
extern const EmbeddingClient kGeminiEmbeddingClient;
extern const EmbeddingProvider kGeminiEmbeddingProvider;

// Appends "/models/NAME", percent-encoded.
void AppendGeminiPath(std::string_view model, std::string& out);

// The member of this name, also if it was written with underscores: "inlineData" or "inline_data".
Json GeminiMember(Json object, std::string_view name);

void ReadGeminiRequest(Json body, Request& request, memory::Arena& arena, Losses& losses);

// Appends the body. `names` receives the tools whose names the answer must translate back.
void WriteGeminiRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                        std::vector<ToolName>& names, std::string& out);

// Reads a whole answer, or one chunk of a stream. The stream ends with its connection, so only the caller knows that
// the answer is complete.
void ReadGeminiAnswer(Json document, AnswerSink& sink);

// Writes a client's response. Thread: one loop. Bounds: keeps the arguments of open calls, because the protocol has
// only whole calls: up to kArgumentsMax bytes.
class GeminiAnswerWriter final : public ResponseWriter {
 public:
  static constexpr size_t kArgumentsMax = 16u << 20;

  void Start(const AnswerHead&, const Answer&, std::string&) override {}  // the protocol has no first event
  void Write(const AnswerHead& head, const Event& event, std::string& out) override;
  void Finish(const AnswerHead& head, const Answer& answer, std::string& out) override;
  void Fail(const AnswerHead& head, const Answer& answer, std::string& out) override;

  void WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                  std::string& out) override;

 private:
  struct OpenCall {
    uint32_t index = 0;
    std::string id;
    std::string name;
    std::string arguments;
  };
  // Writes the parts that the event completes.
  void WriteParts(const AnswerHead& head, const Event& event, JsonWriter& writer);
  void WriteCall(const Event& event, JsonWriter& writer);

  std::vector<OpenCall> calls_;
  size_t kept_ = 0;  // bytes of arguments
  KeptThinking thinking_;
};

// Reads an error. `status` is that of the answer; 0 = the error came inside a stream.
Failure ReadGeminiError(int status, Json document);
void WriteGeminiError(const Failure& failure, std::string& out);

}  // namespace aurora::dialect
