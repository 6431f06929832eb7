#include "controlplane/admin/login_throttle/login_watch.h"

#include <array>
#include <charconv>
#include <cstring>

#include <arpa/inet.h>

#include "absl/strings/cord.h"
#include "absl/strings/str_replace.h"
#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::logins {
namespace {

constexpr absl::string_view kRetryPayload = "aurora/retry-after";

absl::Status MustWait(Duration wait) {
  const std::string seconds = std::to_string((wait.millis() + 999) / 1000);
  absl::Status status = ResourceExhausted("too many wrong admin tokens from this address; try again in " + seconds +
                                          " s, or use aurora-ctl on the node's own socket");
  status.SetPayload(kRetryPayload, absl::Cord(seconds));
  return status;
}

}  // namespace

// "ipv6:%5B2001:db8::1%5D:50000" -> "2001:db8::1".
std::string AddressOf(std::string_view peer) {
  const bool named = peer.starts_with("ipv4:") || peer.starts_with("ipv6:");
  std::string host(named ? peer.substr(5) : peer);
  host = absl::StrReplaceAll(host, {{"%5B", "["}, {"%5D", "]"}, {"%25", "%"}});
  if (host.starts_with('[')) {
    return host.substr(1, host.find(']') - 1);
  }
  return named ? host.substr(0, host.rfind(':')) : host;
}

std::string SourceOf(std::string_view peer) {
  std::string host = AddressOf(peer);
  in6_addr address{};
  if (::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &address) != 1) {
    return host;
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (IN6_IS_ADDR_V4MAPPED(&address)) {
    return ::inet_ntop(AF_INET, &address.s6_addr[12], text.data(), text.size());
  }
  constexpr size_t kNetworkBytes = 8;
  std::memset(&address.s6_addr[kNetworkBytes], 0, sizeof(address.s6_addr) - kNetworkBytes);
  return std::string(::inet_ntop(AF_INET6, &address, text.data(), text.size())) + "/64";
}

int64_t RetryAfter(const absl::Status& status) {
  const std::string text(status.GetPayload(kRetryPayload).value_or(absl::Cord()));
  int64_t seconds = 0;
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  return seconds;
}

absl::Status LoginWatch::Check(Instant now, const admin::TokenCheck& token, std::string_view authorization,
                               std::string_view peer, admin::Caller* caller) {
  if (authorization.empty() || !token.enabled()) {
    return token.Check(authorization, caller);  // nobody is guessing
  }
  const std::string source = SourceOf(peer);
  uint64_t told = 0;
  absl::Status status;
  {
    const std::lock_guard lock(mutex_);
    if (const Duration wait = guard_.Wait(now, source); wait > Duration()) {
      ++waited_;
      return MustWait(wait);
    }
    status = token.Check(authorization, caller);
    if (status.ok()) {
      guard_.OnRight(source);
      return status;
    }
    if (!absl::IsUnauthenticated(status)) {
      return status;  // the token is somebody's, or nobody can tell now
    }
    ++wrong_;
    told = guard_.OnWrong(now, source);
  }
  if (told > 0) {
    log::Warn(told > kFreeMistakes ? "wrong admin token; its address is throttled" : "wrong admin token",
              {{"peer", source}, {"count", told}});
  }
  return status;
}

void LoginWatch::CollectInto(metrics::Families& families) const {
  const std::lock_guard lock(mutex_);
  families.Counter("aurora_admin_wrong_tokens_total", "Requests to the admin API with a wrong token.", {},
                   static_cast<double>(wrong_));
  families.Counter("aurora_admin_held_back_total",
                   "Requests to the admin API that were throttled after too many wrong tokens from their address.", {},
                   static_cast<double>(waited_));
}

}  // namespace aurora::logins
