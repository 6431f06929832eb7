// Peers: the response stores of the other nodes. Thread: one loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

namespace aurora::responses {

class Peers {
 public:
  enum class Result : uint8_t {
    kFound,
    kNotFound,     // the node does not have the response for this key, or is no live member
    kUnavailable,  // a later attempt may succeed
  };
  using Done = std::function<void(Result result, std::string_view page)>;

  virtual ~Peers() = default;
  // Store::Page of the node with this tag. `done` runs at most once, perhaps before this returns.
  virtual void ReadPage(uint32_t node_tag, std::string_view owner, std::string_view id, size_t offset, Done done) = 0;
};

}  // namespace aurora::responses
