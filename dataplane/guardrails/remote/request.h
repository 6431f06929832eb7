// Request: one HTTP request to a detector, which is a server of its own or a model of a provider.
// A model is called with the first credential of its provider. The call is not metered. Thread: one at a time.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "dataplane/base/types/snapshot.h"

namespace aurora::remote_guard {

struct Request {
  const model::Provider* server = nullptr;  // null: see `problem`
  const aws::Signer* signer = nullptr;
  std::string bytes = {};
  // Translates the body of a 200 into the protocol that the request was written in. Null: it needs no translation.
  std::function<std::string(std::string_view)> translate = nullptr;
  std::string problem = {};
  // How many further targets the model has. The function writes the request for the next one, and owns what it reads.
  size_t fallbacks = 0;
  std::function<Request()> write_fallback = nullptr;
  std::string billed_model = {};  // as in steps::Call
};

// Posts JSON to a server. A null server gives a problem. `operation` follows the path of the server's URL, unless that
// already ends with it.
Request PostTo(const model::Provider* server, std::string_view operation, std::string_view body);

// These call a model by the name that a client would use, which must outlive the request. `members`: those of the body
// besides "model", in OpenAI's protocol.
Request PostChat(const model::Catalog& catalog, std::string_view name, std::string_view members);
Request PostModeration(const model::Catalog& catalog, std::string_view name, std::string_view members);

struct ModelTarget {
  const model::Provider* provider = nullptr;  // null: none serves the model
  std::string_view model = {};                // as it is billed
};
// Returns what those two call first.
ModelTarget FirstTargetOf(const model::Catalog& catalog, std::string_view name);

// The body of a call to a model.
std::string WithModel(std::string_view name, std::string_view members);
// A JSON string, with "?" for each byte that is not UTF-8, because a file may have another encoding.
std::string Quoted(std::string_view text);

}  // namespace aurora::remote_guard
