#include "dataplane/translate/ir/thinking.h"

#include <algorithm>
#include <array>
#include <optional>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/text.h"
#include "shared/crypto/encoding.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kEnvelopeMark = "aurora-1\n";

// A client could write anything into an envelope, and its parts become contents of JSON strings.
bool IsContent(std::string_view text) {
  std::string quoted = "\"";
  quoted += text;
  quoted += '"';
  JsonTree tree;
  return tree.Parse(quoted);
}

// Reads one envelope without its mark.
bool ReadEnvelope(std::string_view rest, Block& block) {
  std::array<std::string_view, 4> parts;  // provider, kind, signature, text
  for (std::string_view& part : parts) {
    const size_t end = std::min(rest.find('\n'), rest.size());
    part = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  if (!IsContent(parts[0]) || !IsContent(parts[2]) || !IsContent(parts[3])) {
    return false;
  }
  block.maker = parts[0];
  block.hidden = parts[1] == "h";
  block.signature = parts[2];
  if (!parts[3].empty()) {
    block.text = parts[3];
  }
  return true;
}

}  // namespace

std::string WrapThinking(std::string_view provider, std::string_view signature, bool hidden, std::string_view text) {
  std::string plain(kEnvelopeMark);
  plain.reserve(plain.size() + provider.size() + signature.size() + text.size() + 8);
  plain += provider;
  plain += hidden ? "\nh\n" : "\nr\n";
  plain += signature;
  plain += '\n';
  plain += text;
  while (plain.size() % 3 != 0) {
    plain += '\n';
  }
  return crypto::Base64Encode(plain);
}

void ReadThinking(std::string_view field, std::string_view text, std::string_view maker, memory::Arena& arena,
                  Request& request) {
  std::optional<std::string> plain;
  if (field.starts_with(kEnvelopeStart)) {
    plain = crypto::Base64Decode(CommonBase64(field, arena));  // Google's SDKs resend it in the alphabet for URLs
  }
  if (!plain) {
    Block& block = request.Add(BlockKind::kThinking);
    block.text = text;
    block.signature = field;
    block.maker = maker;
    return;
  }
  std::string_view rest = arena.Copy(*plain);
  while (rest.starts_with(kEnvelopeMark) && !request.full()) {
    rest.remove_prefix(kEnvelopeMark.size());
    const size_t end = std::min(rest.find(kEnvelopeMark), rest.size());
    Block block;
    block.text = text;
    if (ReadEnvelope(rest.substr(0, end), block)) {
      request.Add(BlockKind::kThinking) = block;
      request.blocks.back().kind = BlockKind::kThinking;
    }
    rest.remove_prefix(end);
  }
}

void KeptThinking::See(std::string_view provider, const Event& event) {
  if (event.kind == Event::Kind::kDelta && text_.size() <= kMax) {
    text_ += event.text;
  }
  if (event.kind == Event::Kind::kClose) {
    if (!(event.signature.empty() && text_.empty()) && text_.size() <= kMax && envelopes_.size() <= kMax) {
      envelopes_ += WrapThinking(provider, event.signature, event.hidden, text_);
    }
    text_ = {};
  }
}

}  // namespace aurora::dialect
