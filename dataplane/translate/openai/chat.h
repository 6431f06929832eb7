// OpenAI's Chat Completions: requests, answers and streams, to and from the neutral message.
// Source: OpenAI's API description and the types of its SDKs (python 3.72, node 7.5). Compatible servers add
// `reasoning_content` for thinking; Google adds `extra_content` for signatures. Both are read and written.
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
const Decision& ChatDecisions();

extern const ProtocolInfo kChatProtocol;
extern const EmbeddingClient kOpenAiEmbeddingClient;
extern const EmbeddingProvider kOpenAiEmbeddingProvider;

void ReadChatRequest(Json body, Request& request, memory::Arena& arena, Losses& losses);
// The parts that other protocols have taken over.
void ReadChatMessages(Json messages, Request& request, memory::Arena& arena, Losses& losses);
void ReadChatTools(Json tools, Request& request, memory::Arena& arena, Losses& losses);

// See RequestFormat::add_prompt.
bool AddChatPrompt(PromptFor prompt_for, Json body, JsonEdits& edits);

// Appends the body. `names` receives the tools whose names the answer must translate back.
void WriteChatRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                      std::vector<ToolName>& names, std::string& out);

// The same for the member `messages` alone.
void WriteChatMessages(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                       std::vector<ToolName>& names, std::string& out);

// Reads a whole answer, or the data of one event other than [DONE].
void ReadChatAnswer(Json document, AnswerSink& sink);

// Writes the response for a client. Thread: one loop. Bounds: those of KeptThinking; a number for each tool call.
// Always: the signatures of thinking stand at the next tool call, because clients return nothing else that could hold
// them.
class ChatAnswerWriter final : public ResponseWriter {
 public:
  void Start(const AnswerHead& head, const Answer& answer, std::string& out) override;
  void Write(const AnswerHead& head, const Event& event, std::string& out) override;
  void Finish(const AnswerHead& head, const Answer& answer, std::string& out) override;
  void Fail(const AnswerHead& head, const Answer& answer, std::string& out) override;

  void WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                  std::string& out) override;

 private:
  void WriteCall(const Event& event, std::string& out);

  std::string front_;  // of every chunk, up to the delta
  KeptThinking thinking_;
  std::vector<uint32_t> calls_;  // the blocks that are calls
};

}  // namespace aurora::dialect
