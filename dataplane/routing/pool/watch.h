// Watch: turns the states of pools' servers into the events server_avoided and server_working.
// Source: docs/reference/webhooks.md. Thread: pure. Memory: one entry for each server that is avoided now.
// Always: each server_avoided is followed by one server_working, also if the server leaves its pool.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "dataplane/routing/pool/servers.h"

namespace aurora::pool {

struct News {
  bool avoided = false;
  std::string text;
};

class Watch {
 public:
  // Call this about once a second.
  std::vector<News> Look(const Pools& pools, Instant now);

 private:
  struct Entry {
    Instant since;
    bool reported = false;
  };
  std::map<std::string, Entry> avoided_;  // by the subject of its events
};

}  // namespace aurora::pool
