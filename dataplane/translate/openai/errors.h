// Errors of OpenAI's protocols: {"error":{"message","type","param","code"}}.
// Source: https://platform.openai.com/docs/guides/error-codes. Thread: pure.
#pragma once

#include <string>

#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/protocol_info.h"

namespace aurora::dialect {

extern const ErrorFormat kOpenAiErrorFormat;
extern const ErrorFormat kResponsesErrorFormat;

// `status` is that of the answer; 0 = the error came inside a stream.
Failure ReadOpenAiError(int status, Json document);
// "rate_limit_error"
std::string_view OpenAiErrorType(int status);
void WriteOpenAiError(const Failure& failure, std::string& out);

}  // namespace aurora::dialect
