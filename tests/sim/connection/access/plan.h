// AccessPlan: everything that a seed chooses for a history about access. One key sends errands to three providers, each
// of which has the same three models, while its rules change once. Thread: values.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/connection/scenario.h"

namespace aurora::connsim {

inline constexpr size_t kModels = 3;
inline constexpr std::string_view kModelTag = "zmodel";      // The name of a model is such a tag.
inline constexpr std::string_view kFileTag = "zfile";        // in the id of a file of the key's team
inline constexpr std::string_view kForeignTag = "zforeign";  // in the id of a file of another team
inline constexpr size_t kHeldBodyBytes = 1500;               // A larger batch file streams.
inline constexpr Duration kHedgeAfter = Duration::Millis(300);

// One model at one provider.
struct Place {
  // The second target of the alias that begins with this one.
  Place Fallback() const { return {(provider + 1) % kProviders, (model + 1) % kModels}; }
  size_t index() const { return provider * kModels + model; }
  static Place At(size_t index) { return {index / kModels, index % kModels}; }
  std::string Qualified() const;
  std::string Alias() const;

  size_t provider = 0;
  size_t model = 0;
};
inline constexpr size_t kPlaces = kProviders * kModels;

// How a request names a model.
struct ModelRef {
  std::string Text() const { return by_alias ? place.Alias() : place.Qualified(); }

  Place place;
  bool by_alias = false;
};

// The rule of the policy that forbids a place.
enum class Ban : uint8_t { kNone, kKeyDenies, kNotOnKeyList, kTeamDenies, kOverride };

struct Rules {
  // The oracle. It knows only this table, from which the policy is written, and none of the gateway's rules.
  bool Allows(Place place) const {
    return has_key && closed_provider != place.provider && bans[place.index()] == Ban::kNone;
  }

  std::array<Ban, kPlaces> bans{};
  std::optional<size_t> closed_provider;  // It is missing from allowed_providers.
  bool has_key = true;
};

enum class Task : uint8_t { kCall, kPassthrough, kVideo, kUpload, kBatch, kReadFile };
inline constexpr std::array<std::string_view, 6> kTaskNames = {"call",  "call through /p/", "video", "upload",
                                                               "batch", "read of a file"};

// What a request filter does to a call.
struct Rewrite {
  std::optional<ModelRef> model;  // It takes the place of the client's.
  std::optional<size_t> added;    // a second model
  std::optional<size_t> only_at;  // the provider whose workflow has the filter; absent: all have it
  Duration wait;                  // for a reply, before its verdict
};

// One request. Its number is that of its prompt and of its Request in the History.
struct Errand {
  bool calls_model() const { return task == Task::kCall || task == Task::kPassthrough; }

  Task task = Task::kCall;
  std::vector<ModelRef> models;  // one, or those of the lines of a batch file
  std::optional<size_t> second;  // a model in another member of the body or of the last line
  std::optional<Rewrite> rewrite;
  std::string file;              // the id of the stored file that it names; "": none
  std::optional<size_t> upload;  // the errand that has uploaded this file
  bool stream = false;
};

// The file of the key's team that each place has from the start. Its only line runs that model.
std::string FileAt(Place place);
std::string ForeignFileAt(size_t provider);
std::string FileOfUpload(size_t errand);
// The member of a body that names this second model, with its comma. `form` chooses among the members.
std::string SecondModelMember(size_t model, size_t form);

struct AccessPlan {
  explicit AccessPlan(uint64_t seed);
  std::string Describe() const;

  Scenario scenario;  // Only its kernel, clients, prompts and `resends` are chosen.
  std::vector<Errand> errands;
  Rules before;
  Rules after;
  // The rules change `change_delay` after this many calls have begun at providers.
  size_t change_at_call = 0;
  Duration change_delay;
  int64_t requests_max = 0;  // the key's limit
  bool hedges = false;       // all aliases do
  bool workflow_for_each_provider = false;
};

}  // namespace aurora::connsim
