// What the control plane reads of limits.db, after the data plane has ended. dataplane/limits/driver/totals_file.cc
// owns the file and has its schema. Thread: constants.
#pragma once

#include <string_view>

namespace aurora::schema {

inline constexpr std::string_view kSelectLimitTotals = "SELECT limit_id, period, node, units, version FROM total";
// The same columns for what a leaf has admitted without a hub. As in its reports, the version of an amount that has
// changed is the present time.
inline constexpr std::string_view kSelectShareTotals =
    "SELECT limit_id, period, owner, units, iif(version > 0, version, max(last_version + 1, unixepoch() * 1000)) "
    "FROM share_amount, share";

}  // namespace aurora::schema
