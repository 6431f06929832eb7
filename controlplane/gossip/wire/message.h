// The messages of HashiCorp memberlist's protocol as plain values. Source: hashicorp/memberlist net.go.
//
// Pure values: no thread, no I/O. codec.h converts them to and from bytes; the membership core
// (controlplane/gossip/swim) only sees these values. Text is UTF-8 as the peer sent it. The codec limits sizes
// (limits.h): names <= 255 bytes, meta <= 512, addresses 4 or 16 bytes. IPv4-mapped IPv6 addresses become 4 bytes.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace aurora::gossipwire {

// An IP address and port. `ip` holds 4 or 16 bytes in network order, or nothing if it is unknown.
struct Address {
  std::string ip;
  uint16_t port = 0;

  bool empty() const { return ip.empty(); }
  bool operator==(const Address&) const = default;
  auto operator<=>(const Address&) const = default;
};

// The versions of protocol and delegate that a node supports: PMin, PMax, PCur, DMin, DMax, DCur.
struct Versions {
  uint8_t protocol_min = 1;
  uint8_t protocol_max = 5;
  uint8_t protocol_current = 2;
  uint8_t delegate_min = 0;
  uint8_t delegate_max = 0;
  uint8_t delegate_current = 0;

  bool operator==(const Versions&) const = default;
};

// `source`: where to send the answer; empty: to the sender of the datagram.
struct Ping {
  uint32_t sequence = 0;
  std::string node;
  Address source;
  std::string source_node;
  bool operator==(const Ping&) const = default;
};

struct IndirectPing {
  uint32_t sequence = 0;
  Address target;
  std::string node;
  bool wants_nack = false;
  Address source;
  std::string source_node;
  bool operator==(const IndirectPing&) const = default;
};

struct Ack {
  uint32_t sequence = 0;
  std::string payload;
  bool operator==(const Ack&) const = default;
};

struct Nack {
  uint32_t sequence = 0;
  bool operator==(const Nack&) const = default;
};

struct Suspect {
  uint32_t incarnation = 0;
  std::string node;
  std::string from;
  bool operator==(const Suspect&) const = default;
};

// from == node: the node left on its own account.
struct Dead {
  uint32_t incarnation = 0;
  std::string node;
  std::string from;
  bool operator==(const Dead&) const = default;
};

struct Alive {
  uint32_t incarnation = 0;
  std::string node;
  Address address;
  std::string meta;
  Versions versions;
  bool operator==(const Alive&) const = default;
};

struct User {
  std::string payload;
  bool operator==(const User&) const = default;
};

// TCP only: the text with which a peer refuses.
struct Error {
  std::string text;
  bool operator==(const Error&) const = default;
};

enum class NodeState : uint8_t { kAlive = 0, kSuspect = 1, kDead = 2, kLeft = 3 };

struct NodeRecord {
  std::string name;
  Address address;
  std::string meta;
  uint32_t incarnation = 0;
  NodeState state = NodeState::kAlive;
  Versions versions;
  bool operator==(const NodeRecord&) const = default;
};

// TCP only: a node's whole view; both sides send theirs.
struct PushPull {
  bool join = false;
  std::vector<NodeRecord> nodes;
  std::string user_state;
  bool operator==(const PushPull&) const = default;
};

// The content of one datagram part, or of one TCP stream.
using Message = std::variant<Ping, IndirectPing, Ack, Nack, Suspect, Dead, Alive, User, Error, PushPull>;

}  // namespace aurora::gossipwire
