#include "shared/erasure/selection.h"

#include <algorithm>

#include "aurora/v1/erasure.pb.h"
#include "shared/base/lower_case.h"
#include "shared/erasure/rows.h"

namespace aurora::erasure {

void Selection::Add(const v1::Erasure& erasure) {
  if (by_id_.contains(erasure.id())) {
    return;
  }
  const auto shared = std::make_shared<const v1::Erasure>(erasure);
  by_id_[erasure.id()] = shared;

  if (!erasure.request_id().empty()) {
    by_request_[erasure.request_id()].push_back(shared);
    starts_of_texts_.insert(erasure.started_at_us());
  }
  if (!erasure.person().empty()) {
    by_person_[erasure.person()].push_back(shared);
    people_until_us_ = std::max(people_until_us_, erasure.until_us());
    for (const std::string& key : erasure.own_key_ids()) {
      int64_t& until_us = until_by_own_key_[key];
      until_us = std::max(until_us, erasure.until_us());
    }
  }
}

bool Selection::ErasesOldRow(const schema::UsageRow& row) const {
  return ErasesRequest(row.user_path, row.started_at_us) && !IsErased(row);
}

// These are the requests that the filter `person` of a list finds.
bool Selection::ErasesRequest(std::string_view user_path, int64_t started_at_us) const {
  const std::string_view name = user_path.substr(user_path.rfind('/') + 1);
  const bool may_have_capitals =
      std::ranges::any_of(name, [](unsigned char c) { return (c >= 'A' && c <= 'Z') || c > 127; });
  const auto found = may_have_capitals ? by_person_.find(Utf8ToLower(name)) : by_person_.find(name);
  if (found == by_person_.end()) {
    return false;
  }
  return std::ranges::any_of(found->second, [&](const Shared& erasure) {
    return started_at_us <= erasure->until_us() && !std::ranges::contains(erasure->namesakes(), user_path);
  });
}

bool Selection::ErasesText(const TextLabel& text) const {
  const auto is_this_request = [&text](const Shared& erasure) {
    const bool has_key = text.auth_key_id.empty() || text.auth_key_id == erasure->auth_key_id();
    return has_key && text.started_at_us == erasure->started_at_us();
  };
  const auto of_request = by_request_.find(text.request_id);
  if (of_request != by_request_.end() && std::ranges::any_of(of_request->second, is_this_request)) {
    return true;
  }

  if (!text.user_path.empty()) {
    return ErasesRequest(text.user_path, text.started_at_us);
  }
  const auto of_key = until_by_own_key_.find(text.auth_key_id);
  return of_key != until_by_own_key_.end() && text.started_at_us <= of_key->second;
}

bool Selection::MayEraseTexts(int64_t first_start_us, int64_t last_start_us) const {
  const auto next = starts_of_texts_.lower_bound(first_start_us);
  return first_start_us <= people_until_us_ || (next != starts_of_texts_.end() && *next <= last_start_us);
}

}  // namespace aurora::erasure
