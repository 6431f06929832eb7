// Registry: the owners of objects that are stored at providers, as a part of the Snapshot.
// Source: docs/reference/stored-objects.md. Thread: immutable once it is built.
// Memory: 256 shards, of which a changed object copies one.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "dataplane/base/types/job_input.h"
#include "dataplane/base/types/request_tags.h"
#include "shared/base/string_map.h"

namespace aurora::objects {

inline constexpr size_t kIdBytesMax = 200;

// See aurora.v1.JobEstimate.
struct JobEstimate {
  std::string model;
  int64_t input_tokens = 0;
  int64_t output_tokens = 0;
  int64_t nano_usd = 0;
};

// See aurora.v1.ObjectJob.
struct Job {
  std::string auth_key_id;
  std::string user_path;
  std::string model;
  bool batch = false;
  bool metered = true;
  bool budgets = true;
  int64_t paid_input_tokens = 0;
  int64_t paid_output_tokens = 0;
  uint64_t billed_results = 0;
  bool billed = false;
  model::RequestTags tags = {};
  std::string collection = {};
  std::string credential_id = {};
  int64_t created_unix_s = 0;
  bool given_up = false;  // Its usage could not be read, and a row of the request log reports that.
  bool tuning = false;
  JobEstimate estimate = {};

  // Whether the gateway reads its status if no client does.
  bool polled() const { return !collection.empty() && !billed && !given_up; }
};

// Whether the claim with this token only reports that a job's usage cannot be read. See aurora.v1.ClaimUsage.
constexpr bool GivesUp(uint64_t token) {
  return token != 0 && token % 2 == 0;
}

// A model that the lines of a batch file run, or that has generated a video.
struct ObjectModel {
  std::string name;
  std::string alias;  // "": the request has named the model itself
};

struct Object {
  std::string provider;
  std::string id;
  std::string owner;                         // a user path; see IsPersonal
  std::shared_ptr<const Job> job = nullptr;  // null: no usage is reported later
  std::string results_of = {};               // the batch whose results this file holds
  bool named_by_path = false;                // see aurora.v1.StoredObjectSpec
  std::vector<uint64_t> checked_by = {};     // likewise
  std::vector<ObjectModel> models = {};      // empty: they are not known
  std::string tuned_model = {};              // its whole name; "": the object is no model
  model::JobInput input = {};                // of a file
};
using ObjectPtr = std::shared_ptr<const Object>;

inline bool IsPolled(const Object& object) {
  return object.job != nullptr && object.job->polled();
}

struct IdKey {
  std::string secret;
  int64_t created_unix_s = 0;
};

constexpr bool IsRootPath(std::string_view user_path) {
  return user_path.empty() || user_path == "/";
}

// The owner of a person's object is their path and a slash. Version 0.6.0 takes that for a path below the person's, so
// it gives the object to the person and their team.
constexpr bool IsPersonal(std::string_view owner) {
  return owner.size() > 1 && owner.back() == '/';
}

class Registry {
 public:
  // The objects with this id, at any provider. Case is ignored, because some providers ignore it.
  std::span<const ObjectPtr> Find(std::string_view id) const;
  // Null: there is none. Two providers can be one account, so an object of another one counts if this one has none.
  ObjectPtr Find(std::string_view provider, std::string_view id) const;

  static constexpr size_t kEndBytes = 6;
  // A quick test. False: the text does not end in an id of at least kEndBytes.
  bool MayEndInId(std::string_view text) const { return text.size() >= kEndBytes && ends_[SlotOfEnd(text)]; }
  // Whether an id is shorter than that, and whether one has a character that JSON encoders escape.
  bool has_short_ids() const { return short_ids_ > 0; }
  bool has_unusual_ids() const { return unusual_ids_ > 0; }

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  // The oldest first. None: isolation has not begun.
  std::span<const IdKey> keys() const { return keys_; }
  // Whether any API key has a user path.
  bool has_teams() const { return has_teams_; }
  bool has_personal_objects() const { return personal_objects_ > 0; }
  // The tuned models, in no order. The pointer changes only if they do. Null: there are none.
  const std::shared_ptr<const std::vector<ObjectPtr>>& tuned_models() const { return tuned_models_; }
  // The objects whose job is polled, in no order. The pointer changes only if they do. Null: there are none.
  const std::shared_ptr<const std::vector<ObjectPtr>>& polled_jobs() const { return polled_jobs_; }

 private:
  friend class RegistryBuilder;
  using Shard = StringMap<absl::InlinedVector<ObjectPtr, 1>>;
  static constexpr size_t kShards = 256;
  static constexpr int kEndBits = 18;

  static size_t SlotOfEnd(std::string_view text) {
    uint32_t front = 0;
    uint16_t back = 0;
    std::memcpy(&front, text.data() + text.size() - kEndBytes, sizeof front);
    std::memcpy(&back, text.data() + text.size() - sizeof back, sizeof back);
    const uint64_t without_case = uint64_t{back} << 32 | front | 0x2020'2020'2020;
    return without_case * 0x9E37'79B9'7F4A'7C15 >> (64 - kEndBits);
  }

  std::array<std::shared_ptr<Shard>, kShards> shards_;
  std::vector<IdKey> keys_;
  std::shared_ptr<const std::vector<ObjectPtr>> polled_jobs_;
  std::shared_ptr<const std::vector<ObjectPtr>> tuned_models_;
  std::bitset<size_t{1} << kEndBits> ends_;  // The bit of an erased id stays set, which costs only a lookup.
  size_t size_ = 0;
  size_t short_ids_ = 0;
  size_t unusual_ids_ = 0;
  size_t personal_objects_ = 0;
  bool has_teams_ = false;
};

// Thread: the one that builds snapshots.
class RegistryBuilder {
 public:
  void Put(Object object);
  void Erase(std::string_view provider, std::string_view id);
  void SetKey(std::string_view row_id, std::optional<IdKey> key);
  // `change` is 1 for an API key that is added, and -1 for one that is removed.
  void CountApiKey(std::string_view user_path, int change) { team_keys_ += IsRootPath(user_path) ? 0 : change; }
  // The same one as before if nothing has changed.
  std::shared_ptr<const Registry> Build();

 private:
  Registry::Shard& MutableShard(std::string_view lower_id);

  Registry next_;
  std::bitset<Registry::kShards> copied_;
  std::map<std::string, IdKey, std::less<>> keys_;
  std::vector<ObjectPtr> polled_jobs_;
  bool polled_jobs_changed_ = false;
  std::vector<ObjectPtr> tuned_models_;
  bool tuned_models_changed_ = false;
  int64_t team_keys_ = 0;
  std::shared_ptr<const Registry> built_;  // null: `next_` has changed
};

}  // namespace aurora::objects
