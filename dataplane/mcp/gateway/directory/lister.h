// Lister: finds out which protocol generations a server speaks, and reads all pages of its tools.
// Thread: one loop. Pure. Bounds: kPagesMax, kToolsMax and kListBytesMax; beyond them the server has failed.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "dataplane/mcp/gateway/directory/handshake.h"
#include "dataplane/mcp/gateway/protocol/tool.h"
#include "shared/base/string_map.h"

namespace aurora::mcp {

inline constexpr size_t kPagesMax = 200;
inline constexpr size_t kToolsMax = 5000;
inline constexpr size_t kListBytesMax = size_t{16} << 20;

struct Listing {
  bool modern = false;
  bool legacy = false;
  std::string version;      // the one that this node speaks to the server
  std::vector<Tool> tools;  // sorted by name
  Duration ttl;

  const Tool* Find(std::string_view name) const;
};

class Lister final : public Handshake {
 public:
  // `known`: the generations of an earlier listing, which are tried first; null: none.
  Lister(ServerPtr server, const Listing* known);

  // Null: the server has failed.
  std::shared_ptr<const Listing> TakeListing();
  const std::string& problem() const { return problem_; }
  int64_t replies() const { return replies_; }

 private:
  enum class State : uint8_t { kDiscovery, kHandshake, kList, kClose };

  void Continue(const Reply& reply) override;
  void Discover();
  void OnDiscovered(const Reply& reply);
  void OnHandshake();
  void AskForPage(std::string_view cursor);
  void OnPage(const Reply& reply);
  void End(std::string problem);

  State state_ = State::kDiscovery;
  bool assumed_ = false;  // the generations are those of the earlier listing
  Listing listing_;
  std::string problem_ = "did not respond in time";
  int64_t replies_ = 0;
  size_t pages_ = 0;
  size_t bytes_ = 0;
};

}  // namespace aurora::mcp
