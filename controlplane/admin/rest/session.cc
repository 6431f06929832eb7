#include "controlplane/admin/rest/session.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "shared/base/check.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/seal.h"

namespace aurora::admin {
namespace {

constexpr std::string_view kPurpose = "aurora dashboard session 1";
constexpr std::string_view kTextPurpose = "aurora dashboard sign-in 1";
constexpr size_t kCsrfBytes = 16;
constexpr size_t kPlainBytes = 8 + 8 + kCsrfBytes;
constexpr size_t kSealedTextMax = 4000;  // a browser stores 4096 bytes of a cookie

void AppendNumber(std::string& out, int64_t value) {
  for (int shift = 56; shift >= 0; shift -= 8) {
    out.push_back(static_cast<char>(static_cast<uint64_t>(value) >> shift & 0xff));
  }
}

int64_t ReadNumber(std::string_view bytes) {
  uint64_t out = 0;
  for (const char c : bytes.substr(0, 8)) {
    out = out << 8 | static_cast<uint8_t>(c);
  }
  return static_cast<int64_t>(out);
}

void AppendText(std::string& out, std::string_view text) {
  AppendNumber(out, static_cast<int64_t>(text.size()));
  out.append(text);
}

// Takes a text from the front of `bytes`; false if it is cut.
bool TakeText(std::string_view& bytes, std::string* out) {
  const size_t size = bytes.size() < 8 ? std::string_view::npos : static_cast<size_t>(ReadNumber(bytes));
  if (size > bytes.size() || size > bytes.size() - 8) {
    return false;
  }
  *out = bytes.substr(8, size);
  bytes.remove_prefix(8 + size);
  return true;
}

// Nothing stands for the master key. So nodes of the first release read such a session, and this one reads theirs.
void AppendCaller(std::string& out, const Caller& who) {
  if (who.actor.empty()) {
    return;
  }
  AppendNumber(out, who.expires_ms);
  // The paths of a token are read from its row for each call, so their place holds the hash of its secret.
  const std::string& detail = who.token_id.empty() ? who.user_path : who.secret_sha256;
  for (const std::string* text : {&who.actor, &who.role, &detail, &who.token_id}) {
    AppendText(out, *text);
  }
}

bool ReadCaller(std::string_view bytes, Caller* who) {
  if (bytes.empty()) {
    return true;
  }
  if (bytes.size() < 8) {
    return false;
  }
  who->expires_ms = ReadNumber(bytes);
  bytes.remove_prefix(8);
  for (std::string* text : {&who->actor, &who->role, &who->user_path, &who->token_id}) {
    if (!TakeText(bytes, text)) {
      return false;
    }
  }
  if (!who->token_id.empty()) {
    who->secret_sha256.swap(who->user_path);
  }
  return bytes.empty() && !who->role.empty();  // a named caller without a role would have no limits
}

absl::Status NoSession() {
  return Unauthenticated("the session has expired or belongs to another cluster; sign in again");
}

}  // namespace

SessionSealer::SessionSealer(const crypto::Digest& token_digest) {
  crypto::Sha256 hash;
  const crypto::Digest key =
      hash.Update(kPurpose).Hash({reinterpret_cast<const char*>(token_digest.data()), token_digest.size()});
  key_ = crypto::Secret({reinterpret_cast<const char*>(key.data()), key.size()});
}

int64_t Session::expires() const {
  const int64_t longest = started + kSessionMax;
  return who.expires_ms == 0 ? longest : std::min(longest, who.expires_ms / 1000);
}

Session SessionSealer::Begin(int64_t now) {
  return {now, now, crypto::Base64UrlEncode(crypto::RandomBytes(kCsrfBytes))};
}

std::string SessionSealer::Seal(const Session& session) const {
  std::string plain;
  AppendNumber(plain, session.started);
  AppendNumber(plain, session.seen);
  plain += crypto::Base64UrlDecode(session.csrf).value_or("");
  AppendCaller(plain, session.who);
  const absl::StatusOr<std::string> sealed = crypto::Seal(key_.Reveal(), plain, kPurpose);
  AURORA_CHECK(sealed.ok());
  return crypto::Base64UrlEncode(*sealed);
}

absl::StatusOr<Session> SessionSealer::Open(std::string_view sealed, int64_t now) const {
  if (sealed.empty() || sealed.size() > kSealedTextMax) {
    return NoSession();
  }
  const std::optional<std::string> envelope = crypto::Base64UrlDecode(sealed);
  if (!envelope.has_value()) {
    return NoSession();
  }
  const absl::StatusOr<crypto::Secret> opened = crypto::Open(key_.Reveal(), *envelope, kPurpose);
  if (!opened.ok() || opened->size() < kPlainBytes) {
    return NoSession();
  }
  const std::string_view plain = opened->Reveal();
  Session session;
  session.started = ReadNumber(plain);
  session.seen = ReadNumber(plain.substr(8));
  session.csrf = crypto::Base64UrlEncode(plain.substr(16, kCsrfBytes));
  if (!ReadCaller(plain.substr(kPlainBytes), &session.who)) {
    return NoSession();
  }
  // This code sealed the cookie itself, so no number in it is close to the limits of its type.
  if (session.started > now + kSessionSkew || now >= session.expires() || now >= session.seen + kSessionIdle) {
    return NoSession();
  }
  return session;
}

std::string SessionSealer::SealText(std::string_view text) const {
  const absl::StatusOr<std::string> sealed = crypto::Seal(key_.Reveal(), text, kTextPurpose);
  AURORA_CHECK(sealed.ok());
  return crypto::Base64UrlEncode(*sealed);
}

std::optional<std::string> SessionSealer::OpenText(std::string_view sealed) const {
  const std::optional<std::string> envelope =
      sealed.size() > kSealedTextMax ? std::nullopt : crypto::Base64UrlDecode(sealed);
  if (!envelope.has_value()) {
    return std::nullopt;
  }
  const absl::StatusOr<crypto::Secret> opened = crypto::Open(key_.Reveal(), *envelope, kTextPurpose);
  return opened.ok() ? std::optional(std::string(opened->Reveal())) : std::nullopt;
}

std::string_view SessionCookieName(bool secure) {
  return secure ? "__Secure-aurora_session" : "aurora_session";
}

std::string_view CookieValue(std::string_view cookie_header, std::string_view name) {
  for (const absl::string_view piece : absl::StrSplit(Absl(cookie_header), ';')) {
    const std::string_view pair = Std(absl::StripAsciiWhitespace(piece));
    const size_t equals = std::min(pair.find('='), pair.size());
    if (pair.substr(0, equals) == name && equals < pair.size()) {
      return pair.substr(equals + 1);
    }
  }
  return {};
}

std::string SessionCookie(bool secure, std::string_view base_path, std::string_view sealed, int64_t max_age) {
  std::string out(SessionCookieName(secure));
  out.append("=").append(sealed).append("; Path=").append(base_path).append(
      "/admin; HttpOnly; SameSite=Strict; Max-Age=");
  out += std::to_string(max_age);
  out += secure ? "; Secure" : "";
  return out;
}

}  // namespace aurora::admin
