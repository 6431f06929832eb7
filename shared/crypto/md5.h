// MD5, for the checksums that S3 wants. It protects against accidents only. Source: RFC 1321 through OpenSSL.
// Thread: any. Errors: none.
#pragma once

#include <string>
#include <string_view>

namespace aurora::crypto {

// Returns 16 bytes, or none if OpenSSL is set up to forbid this hash.
std::string Md5Of(std::string_view bytes);

}  // namespace aurora::crypto
