// Counts the input tokens of a request that is not sent: Anthropic's count_tokens, OpenAI's input_tokens and Google's
// countTokens. Another provider's own counter is asked where it has one. Everywhere else there is an estimate.
// Source: https://docs.anthropic.com/en/api/messages-count-tokens; OpenAI's /v1/responses/input_tokens;
// https://ai.google.dev/api/tokens; Amazon's CountTokens. Thread: pure; one loop.
// Always: an estimate is a quarter of the bytes of all texts, and at least 1.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {

struct CountPlan {
  Protocol provider = Protocol::kChat;
  int64_t estimate = 0;
  bool estimated = false;  // the answer is the estimate
};

// `client` has a TokenCounter. Fills in `plan.estimate`. Writes the request for the provider's counter
// to `out`; its body stays empty if there is none. False: the request is refused.
bool TranslateCount(Workspace& workspace, Protocol client, std::string_view body, const RequestFacts& facts,
                    CountPlan& plan, TranslatedRequest& out);

// Appends the client's body for the provider's answer, and returns its status. A server that does not know the counter
// gives the estimate.
int TranslateCountAnswer(Workspace& workspace, Protocol client, CountPlan& plan, int status, std::string_view body,
                         std::string& out);

void WriteCount(Protocol client, int64_t tokens, std::string& out);

}  // namespace aurora::dialect
