#include "dataplane/snapshot/builder/sign_outs.h"

#include <utility>

#include "aurora/v1/policy.pb.h"
#include "shared/signin/person.h"

namespace aurora::snapshot {

void SignOutBuilder::Apply(std::string_view person, std::optional<std::string_view> resolved) {
  v1::SignOutSpec spec;
  if (!resolved.has_value() || !spec.ParseFromArray(resolved->data(), static_cast<int>(resolved->size()))) {
    return;  // a sign-out is never undone
  }
  auto row = std::make_shared<signin::SignOut>();
  row->at_ms = spec.signed_out_unix_ms();
  for (const v1::EndedSession& session : spec.ended()) {
    row->ended.push_back(session.id());
  }
  rows_.by_person[signin::StableHash(person)] = std::move(row);
  built_ = nullptr;
}

void SignOutBuilder::ApplyBlock(std::string_view id, std::optional<std::string_view> resolved) {
  std::vector<std::string>& active = rows_.blocks[signin::StableHash(signin::PersonOfBlock(id))];
  std::erase(active, id);
  if (v1::PersonBlockSpec spec; spec.ParseFromString(std::string(resolved.value_or(""))) && spec.active()) {
    active.emplace_back(id);
  }
  built_ = nullptr;
}

std::shared_ptr<const signin::SignOuts> SignOutBuilder::Build() {
  if (built_ == nullptr && (!rows_.by_person.empty() || !rows_.blocks.empty())) {
    built_ = std::make_shared<const signin::SignOuts>(rows_);
  }
  return built_;
}

}  // namespace aurora::snapshot
