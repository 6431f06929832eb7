// Any bytes as an invitation or as a signing request: nothing crashes, and an accepted invitation pins its issuer.
#include <cstddef>
#include <cstdint>
#include <string>

#include "controlplane/cluster/enrollment/invitations.h"
#include "shared/base/check.h"
#include "shared/crypto/certificate.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string text(reinterpret_cast<const char*>(data), size);
  aurora::crypto::VerifySigningRequest(text).IgnoreError();

  // A fuzzer cannot find the checksum, so input that is a message gets one.
  if (aurora::v1::InvitationToken token; token.ParseFromString(text)) {
    text = aurora::enrollment::FormatInvitation(token);
  }
  const auto parsed = aurora::enrollment::ParseInvitation(text);
  AURORA_CHECK(!parsed.ok() || parsed->issuer_key_id().size() == 32);
  return 0;
}
