// Cohere's chat API, version 2: requests, answers and streams, to and from the neutral message.
// Source: https://docs.cohere.com/v2/reference/chat and the types of its SDK (python 7.4). Its messages and tools have
// the form of OpenAI's Chat Completions, so dataplane/translate/openai reads them.
// Thread: pure. Errors: requests that cannot be carried over are refused in Losses; malformed answers fail the sink.
// Bounds: those of dataplane/translate/ir/message.h and dataplane/translate/ir/answer.h.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "dataplane/base/json/json.h"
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
const Decision& CohereDecisions();

extern const ProtocolInfo kCohereProtocol;
extern const ErrorFormat kCohereErrorFormat;
extern const EmbeddingProvider kCohereEmbeddingProvider;

inline constexpr size_t kCohereTextsMax = 96;
// The members of a request for embeddings that Amazon passes on too.
void WriteCohereInput(const EmbeddingRequest& request, JsonWriter& writer, Losses& losses);

void ReadCohereRequest(Json body, Request& request, memory::Arena& arena, Losses& losses);

// Appends the body. `names` receives the tools whose names the answer must translate back.
void WriteCohereRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                        std::vector<ToolName>& names, std::string& out);

// Reads a whole answer, or the data of one event.
void ReadCohereAnswer(Json document, AnswerSink& sink);

Failure ReadCohereError(int status, Json document);
void WriteCohereError(const Failure& failure, std::string& out);

// Writes the response for a client. Thread: one loop. Memory: a number for each block, and KeptThinking.
// The protocol has no signatures, so they stand at the next tool call, as in Chat Completions.
class CohereAnswerWriter final : public ResponseWriter {
 public:
  void Start(const AnswerHead& head, const Answer& answer, std::string& out) override;
  void Write(const AnswerHead& head, const Event& event, std::string& out) override;
  void Finish(const AnswerHead& head, const Answer& answer, std::string& out) override;
  void Fail(const AnswerHead& head, const Answer& answer, std::string& out) override;

  void WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                  std::string& out) override;

 private:
  // Calls and contents are numbered apart. The position of a block is its number.
  std::vector<uint32_t> calls_;
  std::vector<uint32_t> contents_;
  KeptThinking thinking_;
  int64_t citations_ = 0;  // that were written
};

}  // namespace aurora::dialect
