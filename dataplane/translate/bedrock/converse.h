// Amazon Bedrock's Converse API: requests, answers and streams, to and from the neutral message.
// Source: the service model bedrock-runtime of botocore 1.45. Thread: pure.
// Errors: requests that cannot be carried over are refused in Losses; malformed answers fail the sink.
// Bounds: those of dataplane/translate/ir/message.h and dataplane/translate/ir/answer.h.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/http/payload/frame.h"
#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/answer_head.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"
#include "dataplane/translate/ir/protocol_info.h"

namespace aurora::dialect {

struct Decision;  // dataplane/translate/ir/decisions.h
const Decision& ConverseDecisions();

extern const ProtocolInfo kConverseProtocol;
extern const ErrorFormat kConverseErrorFormat;
extern const EmbeddingProvider kConverseEmbeddingProvider;

// Appends "/model/NAME", percent-encoded.
void AppendBedrockPath(std::string_view model, std::string& out);
// "ThrottlingException"
std::string_view ConverseErrorType(int status);

void ReadConverseRequest(Json body, Request& request, memory::Arena& arena, Losses& losses);

// Appends the body. `names` receives the tools whose names the answer must translate back.
void WriteConverseRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                          std::vector<ToolName>& names, std::string& out);

// Reads a whole answer.
void ReadConverseAnswer(Json document, AnswerSink& sink);
// Reads one event of a stream. `payload` is the frame's payload.
void ReadConverseEvent(const llm::Frame& frame, Json payload, AnswerSink& sink);

// `kind` is the value of the header x-amzn-ErrorType; "" = the body says it.
Failure ReadConverseError(int status, std::string_view kind, Json document);
void WriteConverseError(const Failure& failure, std::string& out);

// Writes the answer for a client, a stream in frames. Thread: one loop. Memory: none of its own.
class ConverseAnswerWriter final : public ResponseWriter {
 public:
  void Start(const AnswerHead& head, const Answer& answer, std::string& out) override;
  void Write(const AnswerHead& head, const Event& event, std::string& out) override;
  void Finish(const AnswerHead& head, const Answer& answer, std::string& out) override;
  void Fail(const AnswerHead& head, const Answer& answer, std::string& out) override;

  void WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                  std::string& out) override;
};

}  // namespace aurora::dialect
