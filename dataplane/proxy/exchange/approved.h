// Approved: bytes that a client or the response cache may get. Whatever else comes from a provider is a plain
// string_view, and writing that to a client does not compile.
// Source: docs/internals/adr/0027-ownership-in-the-response-path.md. Lifetime: valid until the Outbox is drained.
#pragma once

#include <cstddef>
#include <string_view>

namespace aurora::exchange {

class Approved {
 public:
  Approved() = default;
  template <size_t N>
  consteval Approved(const char (&literal)[N]) : bytes_(literal, N - 1) {}  // NOLINT: a constant is no provider's text

  std::string_view bytes() const { return bytes_; }
  Approved Part(size_t begin, size_t size) const { return Approved(bytes_.substr(begin, size)); }
  // Appends `next` if it follows directly in memory.
  bool Extend(Approved next) {
    const bool follows = bytes_.empty() || bytes_.data() + bytes_.size() == next.bytes_.data();
    if (follows) {
      bytes_ = {next.bytes_.data() - bytes_.size(), bytes_.size() + next.bytes_.size()};
    }
    return follows;
  }

 private:
  friend class ResponseFilters;  // after the last filter
  friend class CacheLookup;      // what was approved for an earlier request
  friend class OwnMessage;
  explicit Approved(std::string_view bytes) : bytes_(bytes) {}

  std::string_view bytes_;
};

// Approves what this node has written. The classes that read a provider's response have no access.
class OwnMessage {
  friend class ClientResponse;
  friend class SelfService;
  friend class Translate;
  friend class Handler;
  static Approved Of(std::string_view text) { return Approved(text); }
};

}  // namespace aurora::exchange
