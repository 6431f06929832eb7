#include "dataplane/objects/registry/registry.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace aurora::objects {
namespace {

using IdBuffer = std::array<char, kIdBytesMax>;

// "" if the id is too long.
std::string_view Lower(std::string_view id, IdBuffer& buffer) {
  if (id.size() > buffer.size()) {
    return {};
  }
  std::transform(id.begin(), id.end(), buffer.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return {buffer.data(), id.size()};
}

bool IsUnusualId(std::string_view id) {
  return std::ranges::any_of(id, [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; });
}

uint8_t ShardOf(std::string_view lower_id) {
  return static_cast<uint8_t>(std::hash<std::string_view>()(lower_id));
}

}  // namespace

std::span<const ObjectPtr> Registry::Find(std::string_view id) const {
  IdBuffer buffer;
  const std::string_view lower = empty() ? std::string_view() : Lower(id, buffer);
  const Shard* const shard = lower.empty() ? nullptr : shards_[ShardOf(lower)].get();
  if (shard == nullptr) {
    return {};
  }
  const auto found = shard->find(lower);
  return found == shard->end() ? std::span<const ObjectPtr>() : std::span(found->second.data(), found->second.size());
}

ObjectPtr Registry::Find(std::string_view provider, std::string_view id) const {
  const ObjectPtr* best = nullptr;
  const auto rank = [&](const ObjectPtr& one) { return std::pair(one->provider == provider, one->id == id); };
  for (const ObjectPtr& object : Find(id)) {
    best = best == nullptr || rank(object) > rank(*best) ? &object : best;
  }
  return best == nullptr ? nullptr : *best;
}

Registry::Shard& RegistryBuilder::MutableShard(std::string_view lower_id) {
  const uint8_t index = ShardOf(lower_id);
  std::shared_ptr<Registry::Shard>& shard = next_.shards_[index];
  if (!copied_[index]) {
    shard = shard == nullptr ? std::make_shared<Registry::Shard>() : std::make_shared<Registry::Shard>(*shard);
    copied_[index] = true;
  }
  built_.reset();
  return *shard;
}

void RegistryBuilder::Put(Object object) {
  Erase(object.provider, object.id);
  IdBuffer buffer;
  const std::string_view lower = Lower(object.id, buffer);
  auto& same_id = MutableShard(lower)[std::string(lower)];
  // Sorted, so that all nodes choose the same one whatever the order in which the rows arrived.
  const auto place = std::find_if(same_id.begin(), same_id.end(),
                                  [&object](const ObjectPtr& one) { return one->provider > object.provider; });
  if (lower.size() >= Registry::kEndBytes) {
    next_.ends_.set(Registry::SlotOfEnd(lower));
  }
  next_.short_ids_ += lower.size() < Registry::kEndBytes ? 1U : 0U;
  next_.unusual_ids_ += IsUnusualId(lower) ? 1U : 0U;
  const ObjectPtr& added = *same_id.insert(place, std::make_shared<const Object>(std::move(object)));
  if (IsPolled(*added)) {
    polled_jobs_.push_back(added);
    polled_jobs_changed_ = true;
  }
  if (!added->tuned_model.empty()) {
    tuned_models_.push_back(added);
    tuned_models_changed_ = true;
  }
  next_.personal_objects_ += IsPersonal(added->owner) ? 1U : 0U;
  ++next_.size_;
}

void RegistryBuilder::Erase(std::string_view provider, std::string_view id) {
  IdBuffer buffer;
  const std::string_view lower = Lower(id, buffer);
  Registry::Shard& shard = MutableShard(lower);
  const auto found = shard.find(lower);
  if (found == shard.end()) {
    return;
  }
  auto& same_id = found->second;
  const auto object = std::find_if(same_id.begin(), same_id.end(),
                                   [&](const ObjectPtr& one) { return one->provider == provider && one->id == id; });
  if (object != same_id.end()) {
    if (IsPolled(**object)) {
      std::erase(polled_jobs_, *object);
      polled_jobs_changed_ = true;
    }
    if (!(*object)->tuned_model.empty()) {
      std::erase(tuned_models_, *object);
      tuned_models_changed_ = true;
    }
    next_.personal_objects_ -= IsPersonal((*object)->owner) ? 1U : 0U;
    same_id.erase(object);
    --next_.size_;
    next_.short_ids_ -= lower.size() < Registry::kEndBytes ? 1U : 0U;
    next_.unusual_ids_ -= IsUnusualId(lower) ? 1U : 0U;
  }
  if (same_id.empty()) {
    shard.erase(found);
  }
}

void RegistryBuilder::SetKey(std::string_view row_id, std::optional<IdKey> key) {
  if (key.has_value()) {
    keys_.insert_or_assign(std::string(row_id), *std::move(key));
  } else {
    keys_.erase(std::string(row_id));
  }
  next_.keys_.clear();
  for (const auto& [id, one] : keys_) {
    next_.keys_.push_back(one);
  }
  std::stable_sort(next_.keys_.begin(), next_.keys_.end(),
                   [](const IdKey& a, const IdKey& b) { return a.created_unix_s < b.created_unix_s; });
  built_.reset();
}

std::shared_ptr<const Registry> RegistryBuilder::Build() {
  if (std::exchange(polled_jobs_changed_, false)) {
    next_.polled_jobs_ = polled_jobs_.empty() ? nullptr : std::make_shared<const std::vector<ObjectPtr>>(polled_jobs_);
  }
  if (std::exchange(tuned_models_changed_, false)) {
    next_.tuned_models_ =
        tuned_models_.empty() ? nullptr : std::make_shared<const std::vector<ObjectPtr>>(tuned_models_);
  }
  if (built_ == nullptr || built_->has_teams_ != (team_keys_ > 0)) {
    next_.has_teams_ = team_keys_ > 0;
    built_ = std::make_shared<const Registry>(next_);
    copied_.reset();
  }
  return built_;
}

}  // namespace aurora::objects
