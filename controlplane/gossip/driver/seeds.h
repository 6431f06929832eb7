// The seeds: names and addresses at which a cluster may be found. Names are resolved again each time. Source:
// shared/uv/resolver.h.
// Thread: the loop's. Bounds: kMaxSeeds seeds, kMaxAddresses addresses of one name.
// Errors: Parse names the seed. A name that does not resolve is logged at most once a minute and tried again next time.
// Always: this node's own address is never returned.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/gossip/driver/limits.h"
#include "controlplane/gossip/wire/address.h"
#include "shared/uv/resolver.h"

namespace aurora::gossip {

class GossipSeeds {
 public:
  static constexpr size_t kMaxSeeds = 64;
  static constexpr size_t kMaxAddresses = 16;
  // `found` receives the addresses of one seed, at least one.
  using Found = std::function<void(const std::vector<gossipwire::Address>& addresses, bool join)>;

  // `bound` is the socket's address, `advertised` the one that peers are told.
  GossipSeeds(uv::Loop& loop, gossipwire::Address bound, gossipwire::Address advertised,
              Found found);

  static absl::StatusOr<std::vector<gossipwire::JoinAddress>> Parse(
      const std::vector<std::string>& seeds, uint16_t default_port);
  void Set(std::vector<gossipwire::JoinAddress> seeds) { seeds_ = std::move(seeds); }

  void ResolveAll(bool join);
  void ResolveNext(bool join);  // resolves one seed; the next call takes the next one
  bool IsOwn(const gossipwire::Address& address) const;

 private:
  void Resolve(const gossipwire::JoinAddress& seed, bool join);
  void Hand(std::vector<gossipwire::Address> addresses, bool join);

  gossipwire::Address bound_;
  gossipwire::Address advertised_;
  Found found_;
  std::vector<gossipwire::JoinAddress> seeds_;
  size_t next_ = 0;
  Seldom logged_{Duration::Seconds(60)};
  uv::Resolver resolver_;
};

}  // namespace aurora::gossip
