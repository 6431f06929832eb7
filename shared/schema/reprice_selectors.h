// The prefixes with which an undo narrows the `selectors` of aurora.v1.RepriceUsageRequest. Thread: constants.
#pragma once

#include <string_view>

namespace aurora::schema {

// Precedes the name of a Catalog. It selects the requests whose price may come from that list.
inline constexpr std::string_view kPricedByCatalog = "catalog ";

// Precedes a selector. Of its requests, it selects those that had no price when they began and were given a later one.
inline constexpr std::string_view kPricedLater = "later ";

}  // namespace aurora::schema
