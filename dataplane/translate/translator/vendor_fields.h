// The fields of other vendors that applications add to Chat Completions. Each reaches only its own vendor.
// Source: docs/reference/translation.md#vendor-fields. Thread: pure.
// Always: a field that the target's extra_body has is dropped whole, so a client cannot change the operator's value.
// Apart from that, a request is rejected rather than sent without a field that restricts it.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

struct VendorTarget {
  Protocol protocol;
  const Capabilities& capabilities;
  std::string_view extra_body;
};

// Applies them to the request that was read from `body`. Returns those that are copied, as members that each follow a
// comma.
std::string TakeVendorFields(Json body, const VendorTarget& target, Request& request, Losses& losses);

}  // namespace aurora::dialect
