#include "dataplane/objects/isolation/upload_ticket.h"

#include <algorithm>
#include <vector>

#include "dataplane/objects/registry/registry.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/seal.h"
#include "shared/crypto/sha256.h"
#include "shared/http/url.h"
#include "shared/signin/record.h"

namespace aurora::objects {
namespace {

constexpr std::string_view kTicketPurpose = "resumable upload";

// The keys of object ids come first, because nodes share them even without storage.encryption_key.
std::vector<std::string> TicketKeys(const model::Snapshot& snapshot) {
  std::vector<std::string> keys;
  if (snapshot.objects != nullptr) {
    for (const IdKey& key : snapshot.objects->keys()) {
      const crypto::Digest derived = crypto::HmacSha256(key.secret, kTicketPurpose);
      keys.emplace_back(derived.begin(), derived.end());
    }
  }
  if (snapshot.catalog != nullptr && snapshot.catalog->session_keys != nullptr) {
    keys.emplace_back(snapshot.catalog->session_keys->current.Reveal());
  }
  return keys;
}

// Those keys are in backups, so a ticket must not open any other route of the provider.
bool IsUploadTarget(std::string_view target) {
  const std::string_view path = http::PathOf(target);
  const bool printable = std::ranges::all_of(target, [](char c) { return c > ' ' && c < '\x7f'; });
  return printable && http::IsSafePath(path) && path.find("/upload") != std::string_view::npos &&
         path.find_first_of(":%#;") == std::string_view::npos;
}

}  // namespace

std::string SealTicket(const model::Snapshot& snapshot, const UploadTicket& ticket) {
  const policy::ClientSecret& caller = ticket.caller;
  const std::string plain = signin::Encode(std::string(caller.key.begin(), caller.key.end()), caller.user_path,
                                           caller.sign_in, ticket.provider, ticket.target, ticket.expires_ms);
  const std::vector<std::string> keys = TicketKeys(snapshot);
  return keys.empty() ? "" : crypto::Base64UrlEncode(crypto::Seal(keys.front(), plain, kTicketPurpose).value_or(""));
}

std::optional<UploadTicket> OpenTicket(const model::Snapshot& snapshot, std::string_view token, int64_t unix_ms) {
  const std::string sealed = crypto::Base64UrlDecode(token).value_or("");
  for (const std::string& key : TicketKeys(snapshot)) {
    const absl::StatusOr<crypto::Secret> plain = crypto::Open(key, sealed, kTicketPurpose);
    if (!plain.ok()) {
      continue;
    }

    UploadTicket ticket;
    policy::ClientSecret& caller = ticket.caller;
    std::string hash;
    signin::RecordReader{plain->Reveal()}(hash, caller.user_path, caller.sign_in, ticket.provider, ticket.target,
                                          ticket.expires_ms);
    if (hash.size() == caller.key.size() && unix_ms < ticket.expires_ms && IsUploadTarget(ticket.target)) {
      std::ranges::copy(hash, caller.key.begin());
      return ticket;
    }
  }
  return std::nullopt;
}

}  // namespace aurora::objects
