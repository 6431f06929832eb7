#include "dataplane/http/headers/signature.h"

#include "shared/http/message.h"

namespace aurora::heads {
namespace {

// The value of a header in a rendered head; "" = there is none.
std::string_view ValueIn(std::string_view head, std::string_view name_and_colon) {
  while (!head.empty()) {
    const std::string_view line = head.substr(0, head.find('\n') + 1);
    if (http::StartsWithIgnoreCase(line, name_and_colon)) {
      const std::string_view value = line.substr(name_and_colon.size());
      return value.substr(1, value.find('\r') - 1);
    }
    head.remove_prefix(line.size());
  }
  return {};
}

}  // namespace

void AppendSignature(const aws::Signer& signer, std::string_view host, std::span<const std::string_view> body,
                     int64_t unix_s, crypto::Sha256& sha256, http::Buffer& head) {
  for (const std::string_view piece : body) {
    sha256.Update(piece);
  }
  AppendSignature(signer, host, sha256.Finish(), unix_s, head);
}

void AppendSignature(const aws::Signer& signer, std::string_view host, const crypto::Digest& body, int64_t unix_s,
                     http::Buffer& head) {
  const std::string_view text = head.view();
  aws::Request request;
  request.method = text.substr(0, text.find(' '));
  request.target = text.substr(request.method.size() + 1);
  request.target = request.target.substr(0, request.target.find(' '));
  request.host = host;
  request.content_type = ValueIn(text, "content-type:");
  request.body = body;
  signer.Sign(request, unix_s, head);
}

}  // namespace aurora::heads
