// CredentialWatch: what providers said of one loop's credentials since the last look: that they refuse one, that it is
// over its limit, that it works again. Only for the log; who rests is decided in health.h.
// Thread: one loop. Time: passed in. Memory: a small entry for each credential that is in trouble.
// Always: a credential works again only after kSettled without another refusal, so that one which is refused for some
// models alone is not told anew with every request.
#pragma once

#include <cstdint>
#include <vector>

#include "dataplane/base/types/types.h"
#include "shared/base/time.h"

namespace aurora::health {

struct CredentialReport {
  model::Slot slot = model::kNoSlot;
  uint32_t refused = 0;  // responses 401 and 403, and others that reject the credential
  uint32_t limited = 0;  // answers 429
  int status = 0;        // of the latest refusal
  bool works = false;    // again
};

class CredentialWatch {
 public:
  static constexpr Duration kSettled = Duration::Seconds(60);

  // Whether there is a credential that was refused or limited. While there is none, only such answers matter.
  bool troubled() const { return !entries_.empty(); }
  void Answered(model::Slot credential, int status, Instant now) {
    Count(credential, status, status == 401 || status == 403, now);
  }
  // The response rejects the credential, whatever its status.
  void Rejected(model::Slot credential, int status, Instant now) { Count(credential, status, true, now); }
  // What happened since the last call.
  std::vector<CredentialReport> Take();

 private:
  struct Entry {
    CredentialReport report;
    Instant latest;  // time of the latest refusal
  };

  void Count(model::Slot credential, int status, bool refused, Instant now);

  std::vector<Entry> entries_;
};

}  // namespace aurora::health
