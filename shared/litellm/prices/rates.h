// The prices in one entry of LiteLLM's price list. Internal to this folder. Thread: pure.
#pragma once

#include <string>
#include <string_view>

#include "shared/litellm/prices/price_list.h"
#include "shared/litellm/source.h"

namespace aurora::litellm {

// Null if there is none.
const Json& MemberOf(const Json& object, std::string_view name);
// "" if it is no text.
std::string TextIn(const Json& object, std::string_view name);

// The `prices` of a CatalogModel: the regular one, and then those that are scheduled. Empty: the entry has no price
// that Aurora can apply.
Json PricesOf(std::string_view model, const Json& entry);
// Notes in `list` what becomes of each price field of the entry.
void AccountForPriceFields(const Json& entry, PriceList& list);

}  // namespace aurora::litellm
