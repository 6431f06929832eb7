// Copies a request between a client and a provider of the same protocol, without thinking that another protocol's
// provider has signed, and with the bytes of fetched files in place of their addresses. It also applies `auto_cache`,
// `adapt_relayed`, `null_fields` and `thinking_switch`.
// Thread: pure. Always: everything else stays as it was written, unknown fields too.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/files.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

struct CopyRules {
  Protocol protocol;
  const Target& target;  // the name of its model replaces the member `model`
  const Files& files;
  bool asks_usage;  // these two as in RequestFacts
  std::string_view extra_body = {};
};

void CopyRequest(Json body, const CopyRules& rules, memory::Arena& arena, Losses& losses, std::string& out);

}  // namespace aurora::dialect
