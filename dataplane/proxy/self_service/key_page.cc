#include "dataplane/proxy/self_service/key_page.h"

#include <string>

#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kKeyPageHtml =
#include "key_page.html.inc"
    ;

// The CSP source that allows the page's only element of this name.
std::string HashSourceOf(const std::string& element) {
  const size_t begin = kKeyPageHtml.find("<" + element + ">") + element.size() + 2;
  const crypto::Digest hash = crypto::Sha256Of(kKeyPageHtml.substr(begin, kKeyPageHtml.find("</" + element) - begin));
  return "'sha256-" + crypto::Base64Encode({reinterpret_cast<const char*>(hash.data()), hash.size()}) + "'";
}

}  // namespace

std::string_view KeyPage() {
  return kKeyPageHtml;
}

std::string_view KeyPageHeaders() {
  static const std::string* const kHeaders = new std::string(
      "Content-Security-Policy: default-src 'none'; connect-src 'self'; img-src data:; form-action 'none'; "
      "base-uri 'none'; frame-ancestors 'none'; script-src " +
      HashSourceOf("script") + "; style-src " + HashSourceOf("style") +
      "\r\nX-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\nCache-Control: no-cache\r\n");
  return *kHeaders;
}

}  // namespace aurora::exchange
