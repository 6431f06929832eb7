// Fetch: copies the turns that one request needs from other nodes into this node's store, one page at a time.
// Thread: one loop. Pure. Lifetime: the arguments of the constructor outlive it; it may be destroyed while it waits.
// Bounds: each turn is read once, and the first one that cannot be read ends the fetch.
// Always: a turn is read and stored for the API key of the request, so the other node checks the owner.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/filter/step.h"
#include "dataplane/translate/response_store/peers.h"
#include "dataplane/translate/response_store/store.h"

namespace aurora::responses {

class Fetch {
 public:
  Fetch(Store& store, Peers& peers, std::string_view owner) : store_(store), peers_(peers), owner_(owner) {}

  // `conversation`: the turns before it are needed too. The node that has a response has those as well.
  void Want(std::string_view id, bool conversation);
  // The question for the next page. Empty: nothing more can be fetched.
  std::optional<steps::Question> Next(Instant now);
  // Call it when that question was answered or has timed out.
  void OnReply(Instant now);
  // With the copy that is made when the next page is appended.
  size_t held_bytes() const { return 2 * pages_.size(); }
  // A node that may have a missing turn did not respond.
  bool unavailable() const { return unavailable_; }

 private:
  struct Wanted {
    std::string id;
    uint32_t node_tag = 0;
    bool conversation = false;
  };
  struct Reply {
    Peers::Result result = Peers::Result::kUnavailable;
    std::string page;
  };

  // The turn at the back of `wanted_` is in the store.
  void Advance(std::string_view previous);

  Store& store_;
  Peers& peers_;
  const std::string_view owner_;
  std::vector<Wanted> wanted_;               // the next one is the last
  std::set<std::string, std::less<>> seen_;  // ids that were wanted
  std::string pages_;                        // of the next one
  std::shared_ptr<Reply> reply_;             // shared with the callback
  size_t turns_ = 0;                         // of the conversation
  bool unavailable_ = false;
};

}  // namespace aurora::responses
