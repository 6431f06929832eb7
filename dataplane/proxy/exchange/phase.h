// Phase: the state that an exchange is in. Thread: a value.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora::exchange {

enum class Phase : uint8_t {
  kIdle,        // no request yet
  kReadBody,    // admitted; the body is arriving
  kAwaitMemory,  // the body waits for its part of the budget for bodies in flight
  kOffload,     // another thread works on the body
  kAsk,         // a step has asked another server about the request
  kAwaitHub,    // on a leaf: a hub checks the limits
  kFetch,       // files are fetched that the provider cannot fetch itself
  kCalls,       // several requests run at the provider, and make up one answer
  kDial,        // waiting for UpstreamReady
  kAwaitHead,   // request written; waiting for the response head
  kPreview,     // the start of the response is held back until it shows whether another attempt follows
  kDiscard,     // a retry follows; the rest of this response is read, so that its connection can be reused
  kBackoff,     // waiting before the same provider is tried again
  kRelay,       // the response is being relayed to the client
  kHandedOver,  // the gate closed before anything was sent; the driver passes the request on
  kSwallow,     // answered; the rest of the request is read and dropped
  kReport,      // the limits or the usage of the caller are being read
  kQueue,       // waiting for capacity at a provider
  kFinished,
};

constexpr std::string_view NameOf(Phase phase) {
  constexpr std::string_view kNames[] = {"idle",    "read_body", "await_memory", "offload",    "ask",     "await_hub",
                                         "fetch",   "calls",     "dial",         "await_head", "preview", "discard",
                                         "backoff", "relay",     "handed_over",  "swallow",    "report",  "queue",
                                         "finished"};
  return kNames[static_cast<size_t>(phase)];
}

}  // namespace aurora::exchange
