// Process, JSON web tokens of clients: the provider that signs them, and a reader for each loop.
#include "dataplane/main/process.h"

namespace aurora::server {

void Process::StartJwt() {
  const config::Jwt& jwt = config_.server.jwt;
  if (!jwt.enabled()) {
    return;
  }
  id_provider_ = std::make_unique<openid::Provider>(jwt.issuer, jwt.ca_file);
  auto rules = std::make_shared<policy::JwtRules>();
  rules->issuer = jwt.issuer;
  rules->audiences = jwt.audiences;
  rules->groups_claim = jwt.groups_claim;
  for (config::Jwt::Rule& rule : jwt.Rules()) {
    rules->groups.push_back({std::move(rule.group), std::move(rule.key)});
  }
  rules->default_key = jwt.default_key;
  rules->user_claim = jwt.user_claim;
  const size_t loops = LoopCount(config_.server);
  jwt_readers_.reserve(loops);
  for (size_t i = 0; i < loops; ++i) {
    jwt_readers_.push_back(std::make_unique<policy::JwtReader>(
        rules, policy::JwtReader::Source{[provider = id_provider_.get()] { return provider->keys(); },
                                         [provider = id_provider_.get()] { return provider->Renew(); }}));
  }
}

policy::JwtReader* Process::JwtReaderOf(size_t loop) const {
  return jwt_readers_.empty() ? nullptr : jwt_readers_[loop].get();
}

std::vector<std::string> Process::JwtKeys() const {
  std::vector<std::string> out;
  if (config_.server.jwt.enabled()) {
    for (config::Jwt::Rule& rule : config_.server.jwt.Rules()) {
      out.push_back(std::move(rule.key));
    }
    if (!config_.server.jwt.default_key.empty()) {
      out.push_back(config_.server.jwt.default_key);
    }
  }
  return out;
}

// The node is ready without the provider's keys if these cannot be read.
bool Process::ReadingJwtKeys() const {
  constexpr Duration kKeysWithin = Duration::Seconds(5);
  return id_provider_ != nullptr && !id_provider_->tried() && uv::Loop::Now() - started_ < kKeysWithin;
}

}  // namespace aurora::server
