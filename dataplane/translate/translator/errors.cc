#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/failure_class.h"
#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {
namespace {

constexpr size_t kMessageMax = 4096;
constexpr std::string_view kContextCode = "context_length_exceeded";

bool SaysContextIsFull(const Failure& failure) {
  // A rate limit may speak of too many tokens too.
  if (failure.status != 400 && failure.status != 413 && failure.status != 422 && failure.status != 500) {
    return false;
  }
  return llm::IsContextCode(failure.code) || llm::SaysContextIsFull(failure.message);
}

// Hides what looks like a key, because providers repeat it.
void HideKeys(std::string& message) {
  for (const std::string_view start :
       {std::string_view("sk-"), std::string_view("AIza"), std::string_view("xai-"), std::string_view("gsk_")}) {
    for (size_t at = message.find(start); at != std::string::npos; at = message.find(start, at + 3)) {
      const size_t end = message.find_first_of(" \"'`,;)]}\n", at);
      if (at == 0 || message.find_first_of(" \"'`:=([{\n", at - 1) == at - 1) {
        message.replace(at, std::min(end, message.size()) - at, "***");
      }
    }
  }
}

}  // namespace

bool RewordContextOverflow(Protocol client, Failure& failure) {
  if (!SaysContextIsFull(failure)) {
    return false;
  }
  const std::string_view words = InfoOf(client).response.context_overflow;
  failure.status = 400;
  failure.code = kContextCode;
  if (failure.message.find(words) == std::string::npos) {
    failure.message.insert(0, std::string(words) + ": ");
  }
  return true;
}

int ClientStatus(Protocol client, int status) {
  if (status == 529 || status == 503) {
    return InfoOf(client).errors->overloaded_status;
  }
  return status == 402 ? InfoOf(client).errors->unpaid_status : status;
}

Failure TranslateError(Workspace& workspace, Protocol provider, Protocol client, int status, std::string_view body,
                       std::string_view kind) {
  workspace.Reset();
  const Json document = workspace.tree.Parse(body) ? workspace.tree.root() : Json();
  Failure failure = InfoOf(provider).errors->read(status, kind, document);
  failure.message.resize(WholeCharacters(std::string_view(failure.message).substr(0, kMessageMax)));
  if (status < 400) {
    failure.status = 502;  // a redirection is no answer
  }
  if (failure.status == 401) {
    // The client's own key was accepted, and retrying with another one would not help.
    failure.status = 502;
    failure.code = "provider_authentication_failed";
    failure.message = "The provider rejected the gateway's credential.";
    return failure;
  }
  RewordContextOverflow(client, failure);
  if (failure.message.empty()) {
    failure.message = "The provider returned status " + std::to_string(status) + ".";
  }
  HideKeys(failure.message);
  failure.status = ClientStatus(client, failure.status);
  return failure;
}

llm::ApiError ToApiError(const Failure& failure) {
  return {.status = failure.status, .code = failure.code, .message = failure.message, .param = failure.param};
}

}  // namespace aurora::dialect
