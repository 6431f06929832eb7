#include "dataplane/snapshot/builder/jwt_keys.h"

#include <algorithm>

#include "shared/crypto/sha256.h"

namespace aurora::snapshot {
namespace {

model::SecretHash UnsendableSecret(const std::string& id) {
  crypto::Sha256 sha256;
  model::SecretHash hash = sha256.Hash("server.jwt " + id);
  for (uint8_t& byte : hash) {
    byte = static_cast<uint8_t>(~byte);
  }
  return hash;
}

}  // namespace

JwtKeys::JwtKeys(const std::vector<std::string>& wanted) {
  for (const std::string& key : wanted) {
    wanted_[key];
  }
}

void JwtKeys::Add(const std::shared_ptr<const model::AuthKey>& key, std::vector<model::KeySecret>& secrets) {
  if (wanted_.empty()) {
    return;
  }
  bool added = false;
  for (const std::string& by : {key->name, key->id}) {
    const auto it = wanted_.find(by);
    if (it == wanted_.end()) {
      continue;
    }
    const model::SecretHash secret = UnsendableSecret(key->id);
    it->second[key->id] = {key->enabled && !key->ended, secret};
    if (!added) {
      secrets.push_back({secret, 0, key});
    }
    added = true;
    found_ = nullptr;
  }
}

void JwtKeys::Remove(const model::AuthKey& key) {
  for (const std::string& by : {key.name, key.id}) {
    const auto it = wanted_.find(by);
    if (it != wanted_.end() && it->second.erase(key.id) > 0) {
      found_ = nullptr;
    }
  }
}

void JwtKeys::Clear() {
  for (auto& [name, keys] : wanted_) {
    keys.clear();
  }
  found_ = nullptr;
}

std::shared_ptr<const StringMap<model::SecretHash>> JwtKeys::Found() {
  if (wanted_.empty() || found_ != nullptr) {
    return found_;
  }
  auto found = std::make_shared<StringMap<model::SecretHash>>();
  for (const auto& [name, keys] : wanted_) {
    const auto in_force = std::find_if(keys.begin(), keys.end(), [](const auto& key) { return key.second.in_force; });
    const auto best = in_force == keys.end() ? keys.begin() : in_force;
    if (best != keys.end()) {
      found->emplace(name, best->second.secret);
    }
  }
  found_ = std::move(found);
  return found_;
}

}  // namespace aurora::snapshot
