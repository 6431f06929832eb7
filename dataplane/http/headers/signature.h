// Signs a request to Amazon when its head is written. Thread: pure; one loop.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "shared/aws/sigv4.h"
#include "shared/crypto/sha256.h"
#include "shared/http/encoder.h"

namespace aurora::heads {

// Appends the header lines of the signature. `head` must hold the request line and all other headers, and room for
// signer.BytesMax() more. `host` is the value of its Host header. The body, in its final form, is read once.
void AppendSignature(const aws::Signer& signer, std::string_view host, std::span<const std::string_view> body,
                     int64_t unix_s, crypto::Sha256& sha256, http::Buffer& head);
// The same for a body whose SHA-256 is known.
void AppendSignature(const aws::Signer& signer, std::string_view host, const crypto::Digest& body, int64_t unix_s,
                     http::Buffer& head);

}  // namespace aurora::heads
