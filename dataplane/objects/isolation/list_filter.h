// ListFilter: removes from a provider's list the objects that the key may not see. It reads further pages to fill the
// client's, because SDKs stop at an empty one and the provider's cursor could be another team's id.
// Thread: one loop. Bounds: kPagesMax further pages.
// Errors: 502 for a list that cannot be read; 503 `too_many_objects` if no page within the bound has a visible object.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/objects/isolation/collections.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

inline constexpr size_t kPagesMax = 200;

class ListFilter final : public steps::ResponseFilter {
 public:
  // `sent`: the head of the request that the provider is responding to. It outlives the filter.
  // `collection` is null for the list of models and for an unknown operation. Their responses lose only tuned models
  // and the entries that others own.
  ListFilter(const Scope& scope, const std::string& sent, const operations::Collection* collection)
      : scope_(scope), sent_(sent), collection_(collection) {}

  uint8_t sees() const override { return collection_ != nullptr ? kBody : kSmallJson; }
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;

 private:
  bool IsVisible(dialect::Json entry) const;
  bool IsUnownedVisible(dialect::Json entry) const;
  bool HidesEntries(std::string_view body);
  steps::Verdict OnPage(std::string_view body, steps::Work& work);
  steps::Verdict OnGooglePage(dialect::Json root, steps::Work& work);
  // "": there is none.
  std::string NextRequest(dialect::Json root, std::string_view last_id) const;
  std::string Write(dialect::Json root, dialect::Json entries) const;

  const Scope scope_;
  const std::string& sent_;
  const operations::Collection* const collection_;
  std::vector<std::pair<std::string, std::string>> visible_;  // id and JSON
  // In a list of Google, these are the name of its array and the token of the page that was requested last.
  std::string google_list_;
  std::string google_token_;
  size_t wanted_ = 0;
  size_t pages_ = 0;
  bool overflow_ = false;  // more are visible than the page takes
  dialect::JsonTree tree_;
};

}  // namespace aurora::objects
