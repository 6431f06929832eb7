#include "controlplane/admin/handlers/policy/secret_texts.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/http/url.h"

namespace aurora::admin {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr size_t kSecretTextBytesMax = 8192;

// Those that are set.
std::vector<std::pair<const FieldDescriptor*, v1::SecretText*>> SecretTextsOf(Message* entity) {
  std::vector<const FieldDescriptor*> fields;
  entity->GetReflection()->ListFields(*entity, &fields);
  std::vector<std::pair<const FieldDescriptor*, v1::SecretText*>> secrets;
  for (const FieldDescriptor* field : fields) {
    if (field->message_type() == v1::SecretText::descriptor()) {
      secrets.emplace_back(field, static_cast<v1::SecretText*>(entity->GetReflection()->MutableMessage(entity, field)));
    }
  }
  return secrets;
}

// "": it is no URL.
std::string OriginOfUrl(std::string_view text) {
  const absl::StatusOr<http::Url> url = http::ParseBaseUrl(http::PathOf(text));
  return url.ok() ? (url->tls ? "https://" : "http://") + url->authority : "";
}

std::string RedactedText(const FieldDescriptor& field, const std::string& text) {
  const std::string origin = field.name() == "url" ? OriginOfUrl(text) : "";
  if (origin.empty()) {
    return crypto::Secret(text).Redacted();
  }
  constexpr size_t kLongPath = 16;
  return origin + "/" + (text.size() < origin.size() + kLongPath ? "…" : crypto::Secret(text).Redacted());
}

// A user who may change a URL need not know the secret, and must not have it sent to a server of their choice.
absl::Status CheckSameServers(const std::string& secret, const Message& stored, const Message& entity) {
  const google::protobuf::Descriptor& type = *entity.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor* const field = type.field(i);
    if (field->type() == FieldDescriptor::TYPE_STRING && !field->is_repeated() && field->name().ends_with("url") &&
        OriginOfUrl(stored.GetReflection()->GetString(stored, field)) !=
            OriginOfUrl(entity.GetReflection()->GetString(entity, field))) {
      return kinds::Bad(secret, "is required again: the host of " + field->name() +
                                    " changes, and a stored secret is not sent to another host");
    }
  }
  return absl::OkStatus();
}

absl::Status SealOne(const crypto::SealKeys& keys, const std::string& aad, const FieldDescriptor& field,
                     const v1::SecretText& stored, v1::SecretText* secret) {
  const bool kept = kinds::IsRedacted(secret->text());
  if (kept && secret->text() != stored.text()) {
    return kinds::Bad(field.name(), "is the redacted form of a value that is not stored here; give the value itself");
  }
  const absl::StatusOr<crypto::Secret> before = crypto::Open(keys, stored.sealed(), aad);
  const bool same = kept || (before.ok() && before->Reveal() == secret->text());
  if (same && (!before.ok() || !crypto::SealedWithOther(keys.current.Reveal(), stored.sealed()))) {
    *secret = stored;
    return absl::OkStatus();
  }
  if (keys.current.empty()) {
    return FailedPrecondition(field.name() +
                              " cannot be stored: this node has no AURORA_ENCRYPTION_KEY (base64 of 32 "
                              "bytes, read by both processes). Set it and restart");
  }
  const std::string text = kept ? std::string(before->Reveal()) : secret->text();
  AURORA_ASSIGN_OR_RETURN(*secret->mutable_sealed(), crypto::Seal(keys.current.Reveal(), text, aad));
  secret->set_text(RedactedText(field, text));
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckSecretTexts(Message* entity) {
  for (const auto& [field, secret] : SecretTextsOf(entity)) {
    const std::string text(config::Trim(secret->text()));  // a file's last line end is no part of it
    secret->set_text(text);
    if (text.empty()) {
      entity->GetReflection()->ClearField(entity, field);
    } else if (text.starts_with("env:") || text.starts_with("file:")) {
      return kinds::Bad(field->name(), "is a reference, which only aurora-ctl resolves; give the value itself");
    } else if (!kinds::IsRedacted(text) &&
               (text.size() > kSecretTextBytesMax ||
                std::any_of(text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }))) {
      return kinds::Bad(field->name(), "must have at most 8192 printable ASCII characters");
    }
  }
  return absl::OkStatus();
}

absl::Status SealSecretTexts(const crypto::SealKeys& keys, std::string_view row, const Message* stored,
                             Message* entity) {
  for (const auto& [field, secret] : SecretTextsOf(entity)) {
    const auto& before = stored == nullptr
                             ? v1::SecretText::default_instance()
                             : static_cast<const v1::SecretText&>(stored->GetReflection()->GetMessage(*stored, field));
    if (stored != nullptr && kinds::IsRedacted(secret->text())) {
      AURORA_RETURN_IF_ERROR(CheckSameServers(field->name(), *stored, *entity));
    }
    AURORA_RETURN_IF_ERROR(SealOne(keys, std::string(row) + "/" + field->name(), *field, before, secret));
  }
  return absl::OkStatus();
}

void RedactSecretTexts(Message* entity) {
  for (const auto& [field, secret] : SecretTextsOf(entity)) {
    if (!kinds::IsRedacted(secret->text())) {
      secret->set_text(RedactedText(*field, secret->text()));
    }
  }
}

}  // namespace aurora::admin
