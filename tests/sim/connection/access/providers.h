// Accounts: the providers of a history about access. They store files, and note what each call asks of them, also if
// only a part of it arrives. Thread: one. Lifetime: it must outlive the events of the Kernel.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/connection/access/plan.h"
#include "tests/sim/connection/history.h"

namespace aurora::connsim {

inline constexpr int64_t kTokensOfPrompt = 7001;  // as every successful call of a model reports

// What a provider does with a call.
enum class Conduct : uint8_t {
  kServes,
  kServerError,
  kRateLimit,
  kEarlyReset,
  // After these the request may have run.
  kLateReset,
  kSilence,
  kInvalidHttp,
  kGatewayTimeout,  // 504 with x-should-retry: false
  kBreaksContent,   // a reset after the first content of a stream
};
inline constexpr std::array<std::string_view, 9> kConductNames = {
    "success",          "500",          "429", "early reset", "late reset", "silence", "invalid HTTP",
    "504 of a gateway", "broken stream"};

struct ProviderCall {
  size_t provider = 0;
  std::string text;       // its target and its body, as far as they have arrived
  std::string file_text;  // of the file whose batch it starts
  bool chunked = false;
  bool whole = false;
  Conduct conduct = Conduct::kServes;  // Only for a whole one.
  Instant began;
  Instant over = Instant::Never();  // The response has been written, or the connection has ended.
  int64_t running = 0;              // requests that the key's limit counted when it began
};

class AccountConnection;

class Accounts {
 public:
  // `on_call` runs when the headers of a call have arrived.
  Accounts(const AccessPlan& plan, History& history, uint64_t seed, std::function<void(ProviderCall&)> on_call);
  ~Accounts();

  const std::deque<ProviderCall>& calls() const { return calls_; }

 private:
  friend class AccountConnection;

  const AccessPlan& plan_;
  History& history_;
  Rng rng_;
  const std::function<void(ProviderCall&)> on_call_;
  std::deque<ProviderCall> calls_;
  std::array<std::map<std::string, std::string>, kProviders> files_;  // their content by their id
  std::vector<std::unique_ptr<AccountConnection>> connections_;
};

}  // namespace aurora::connsim
