// SignOutBuilder: keeps the rows of the kinds SignOut and PersonBlock for snapshots.
// Thread: the reader thread. Errors: none; the control plane has validated the values.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "shared/signin/sign_out.h"

namespace aurora::snapshot {

class SignOutBuilder {
 public:
  void Apply(std::string_view person, std::optional<std::string_view> resolved);
  void ApplyBlock(std::string_view id, std::optional<std::string_view> resolved);
  // Null: there are none. Snapshots share the result until a row changes.
  std::shared_ptr<const signin::SignOuts> Build();

 private:
  signin::SignOuts rows_;
  std::shared_ptr<const signin::SignOuts> built_;
};

}  // namespace aurora::snapshot
