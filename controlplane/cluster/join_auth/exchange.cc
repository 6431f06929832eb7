#include "controlplane/cluster/join_auth/exchange.h"

#include <utility>

#include "shared/crypto/agreement.h"
#include "shared/crypto/sha256.h"

namespace aurora::joining {
namespace {

std::string_view View(const crypto::Digest& digest) {
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

// With its length first, so that two lists of texts never give the same bytes.
void Append(std::string& out, std::string_view text) {
  for (int shift = 24; shift >= 0; shift -= 8) {
    out.push_back(static_cast<char>(text.size() >> shift & 0xff));
  }
  out += text;
}

}  // namespace

crypto::Secret DeriveKey(std::string_view purpose, const crypto::Secret& secret) {
  return crypto::Secret(View(crypto::HmacSha256(secret.Reveal(), "aurora join: " + std::string(purpose))));
}

crypto::Secret DeriveFromPassword(const crypto::Secret& password) {
  return crypto::StretchPassword(password.Reveal(), "aurora join");
}

Exchange::Exchange(Side side, crypto::Secret random)
    : side_(side), private_(std::move(random)), challenge_(crypto::AgreementPublic(private_)) {}

bool Exchange::Meet(std::string_view theirs) {
  const std::optional<crypto::Secret> shared = met() ? std::nullopt : crypto::Agree(private_, theirs);
  if (!shared.has_value()) {
    return false;
  }
  std::string transcript = "aurora control stream";
  Append(transcript, side_ == Side::kDialler ? challenge_ : theirs);
  Append(transcript, side_ == Side::kDialler ? theirs : challenge_);
  session_ = crypto::Secret(View(crypto::HmacSha256(shared->Reveal(), transcript)));
  return true;
}

std::string Exchange::Proof(const JoinKey& key, Side by, std::string_view by_uid, std::string_view to) const {
  std::string text = by == Side::kDialler ? "dialler" : "accepter";
  Append(text, session_.Reveal());
  Append(text, by_uid);
  Append(text, to);
  std::string mac(View(crypto::HmacSha256(key.key.Reveal(), text)));
  crypto::Wipe(text);
  return mac;
}

const JoinKey* Exchange::Find(const std::vector<JoinKey>& keys, const std::vector<std::string>& macs, Side by,
                              std::string_view by_uid, std::string_view to) const {
  if (!met()) {
    return nullptr;
  }
  for (const JoinKey& key : keys) {
    const std::string wanted = Proof(key, by, by_uid, to);
    for (const std::string& mac : macs) {
      if (crypto::ConstantTimeEqual(mac, wanted)) {
        return &key;
      }
    }
  }
  return nullptr;
}

std::string SecondProof(const crypto::Secret& session, std::string_view by_uid, std::string_view to_uid) {
  std::string text = "second stream";
  Append(text, by_uid);
  Append(text, to_uid);
  return std::string(View(crypto::HmacSha256(session.Reveal(), text)));
}

}  // namespace aurora::joining
