// Exchange: how the two ends of a new Control stream prove to each other that they share a secret, and agree on a key.
// Source: ours (docs/internals/joining.md). A pure core: the caller brings the random bytes and carries the messages.
// Thread: a value. Errors: Meet is false for a challenge that is no public key.
// Always: a proof holds for one stream, one side and the two nodes it names. Who only listens learns nothing about a
// secret, not even whether a guess is right.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shared/crypto/secret.h"

namespace aurora::joining {

// A secret by which nodes know each other. `key` is derived, so that a proof is of no use for anything else.
struct JoinKey {
  std::string name;  // as an operator knows it: "AURORA_MASTER_KEY"
  crypto::Secret key;
  // Accepted as a proof, but not shown to a peer that has proved nothing: it is easy to guess, and there are others.
  bool shy = false;
  bool guessable = false;
};

// `purpose` keeps the same bytes apart when they serve as two secrets.
crypto::Secret DeriveKey(std::string_view purpose, const crypto::Secret& secret);
// For a secret that a person may have chosen. Slow: see crypto::StretchPassword.
crypto::Secret DeriveFromPassword(const crypto::Secret& password);

enum class Side : uint8_t { kDialler, kAccepter };

class Exchange {
 public:
  // `random`: 32 random bytes that are used for nothing else.
  Exchange(Side side, crypto::Secret random);

  // Goes to the peer.
  const std::string& challenge() const { return challenge_; }
  // The peer's challenge. Only then are there proofs and a session key. A second one is refused.
  bool Meet(std::string_view theirs);
  bool met() const { return !session_.empty(); }

  // What node `by_uid` shows to `to` on this stream if it knows `key`: the dialler names the node id that it dials, the
  // accepting node the dialler's uid.
  std::string Proof(const JoinKey& key, Side by, std::string_view by_uid, std::string_view to) const;
  // The first of `keys` that one of `macs` proves, or null.
  const JoinKey* Find(const std::vector<JoinKey>& keys, const std::vector<std::string>& macs, Side by,
                      std::string_view by_uid, std::string_view to) const;

  // Both ends have it and nobody else. It says nothing about who the other end is.
  const crypto::Secret& session() const { return session_; }

 private:
  const Side side_;
  const crypto::Secret private_;
  const std::string challenge_;
  crypto::Secret session_;
};

// Shows on a second stream between two nodes that the sender is at the end of the first one, which has `session`.
std::string SecondProof(const crypto::Secret& session, std::string_view by_uid, std::string_view to_uid);

// What one end knows about the other after the exchange.
struct Introduction {
  bool proven = false;     // the peer holds a secret that this node holds too
  crypto::Secret session;  // empty: the peer has sent no challenge
  bool guessable = false;  // the secret that it has proved is easy to guess
};

}  // namespace aurora::joining
