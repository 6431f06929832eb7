// kRequired: marks a member of a table's row that has no default. `Metering metering = kRequired;` makes every
// constexpr row that omits the member a compile error. Thread: compile time only.
#pragma once

namespace aurora::model {

struct Required {
  // Neither constexpr nor defined, so no row can use it.
  template <class Column>
  operator Column() const;  // NOLINT(google-explicit-constructor): converts to the type of any column
};
inline constexpr Required kRequired;

}  // namespace aurora::model
