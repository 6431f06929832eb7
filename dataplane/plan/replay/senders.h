// Senders: finds the key and the person as which a group of requests is replayed. Thread: any, once it is made.
// Lifetime: it points into the snapshot.
#pragma once

#include <optional>
#include <string_view>

#include "dataplane/plan/replay/types.h"

namespace aurora::plan {

struct Sender {
  const model::KeySecret* secret = nullptr;
  std::string_view person = {};  // the user path of the person for whom the key has sent the requests, or ""
};

class Senders {
 public:
  explicit Senders(const model::Snapshot& snapshot);

  // Absent if the key has been deleted.
  std::optional<Sender> Of(const Group& group) const;
  // Null in the same case.
  const model::KeySecret* SecretOf(std::string_view key_id) const;

 private:
  StringMap<const model::KeySecret*> secrets_;  // by key id
};

}  // namespace aurora::plan
