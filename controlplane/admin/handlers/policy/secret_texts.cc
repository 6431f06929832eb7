#include "controlplane/admin/handlers/policy/secret_texts.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/crypto/rsa.h"
#include "shared/fields/values.h"
#include "shared/http/url.h"
#include "shared/schema/unread_secret.h"

namespace aurora::admin {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr size_t kSecretTextBytesMax = 8192;

// "": it is no URL.
std::string OriginOfUrl(std::string_view text) {
  const absl::StatusOr<http::Url> url = http::ParseBaseUrl(http::PathOf(text));
  return url.ok() ? (url->tls ? "https://" : "http://") + url->authority : "";
}

struct FoundSecret {
  std::string path;  // "secret", or "config.headers[KEY].value", which stays the same when rows are reordered
  Message* holder;
  const FieldDescriptor* field;
  v1::SecretText* text;
  std::map<std::string, std::string> origins;  // of the URLs beside and above it, by their path
};

void FindSecrets(Message* message, const fields::MessageRule& rule, const std::string& prefix,
                 std::map<std::string, std::string> origins, std::vector<FoundSecret>& out) {
  const google::protobuf::Reflection& values = *message->GetReflection();
  for (const fields::FieldRule& field : rule.fields) {
    if (field.type == fields::Type::kString && !field.list && field.name.ends_with("url")) {
      origins[prefix + field.member()] = OriginOfUrl(values.GetString(*message, fields::DescriptorOf(*message, field)));
    }
  }
  for (const fields::FieldRule& field : rule.fields) {
    if (!field.has_secret || field.number == 0 || !fields::IsSet(*message, field)) {  // 0: only requests have it
      continue;
    }
    const FieldDescriptor* const stored = fields::DescriptorOf(*message, field);
    const std::string path = prefix + field.member();
    if (field.message == nullptr) {
      out.push_back(
          {path, message, stored, static_cast<v1::SecretText*>(values.MutableMessage(message, stored)), origins});
    } else if (!field.list) {
      FindSecrets(values.MutableMessage(message, stored), *field.message, path + ".", origins, out);
    } else {
      for (int i = 0; i < values.FieldSize(*message, stored); ++i) {
        Message* const row = values.MutableRepeatedMessage(message, stored, i);
        FindSecrets(row, *field.message, path + "[" + fields::KeyOf(*row, field) + "].", origins, out);
      }
    }
  }
}

// Returns those that are set, at any depth.
std::vector<FoundSecret> SecretTextsOf(Message* entity) {
  std::vector<FoundSecret> secrets;
  if (const fields::MessageRule* const rule = fields::FindMessage(entity->GetDescriptor()->name()); rule != nullptr) {
    FindSecrets(entity, *rule, "", {}, secrets);
  }
  return secrets;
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
absl::Status CheckSameServers(const FoundSecret& stored, const FoundSecret& secret) {
  for (const auto& [url, origin] : secret.origins) {
    if (const auto before = stored.origins.find(url); before == stored.origins.end() || before->second != origin) {
      return kinds::Bad(secret.path, "is required again: the host of " + url +
                                         " changes, and a stored secret is not sent to another host");
    }
  }
  return absl::OkStatus();
}

absl::Status SealOne(const crypto::SealKeys& keys, const std::string& aad, const v1::SecretText& stored,
                     const FoundSecret& found) {
  v1::SecretText* const secret = found.text;
  const bool kept = kinds::IsRedacted(secret->text());
  if (kept && secret->text() != stored.text()) {
    return kinds::Bad(found.path, "is the redacted form of a value that is not stored here; give the value itself");
  }
  const absl::StatusOr<crypto::Secret> before = crypto::Open(keys, stored.sealed(), aad);
  const bool same = kept || (before.ok() && before->Reveal() == secret->text());
  if (same && (!before.ok() || !crypto::SealedWithOther(keys.current.Reveal(), stored.sealed()))) {
    *secret = stored;
    return absl::OkStatus();
  }
  if (keys.current.empty()) {
    return FailedPrecondition(found.path +
                              " cannot be stored: this node has no AURORA_ENCRYPTION_KEY (base64 of 32 "
                              "bytes, read by both processes). Set it and restart");
  }
  const std::string text = kept ? std::string(before->Reveal()) : secret->text();
  AURORA_ASSIGN_OR_RETURN(*secret->mutable_sealed(), crypto::Seal(keys.current.Reveal(), text, aad));
  secret->set_text(RedactedText(*found.field, text));
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckSecretTexts(Message* entity) {
  for (const auto& [path, holder, field, secret, origins] : SecretTextsOf(entity)) {
    std::string text(config::Trim(secret->text()));  // a file's last line end is no part of it
    if (crypto::IsPem(text)) {
      std::erase(text, '\r');
      std::ranges::replace(text, '\n', ' ');
    }
    secret->set_text(text);
    if (text.empty()) {
      holder->GetReflection()->ClearField(holder, field);
    } else if (text.starts_with("env:") || text.starts_with("file:")) {
      return kinds::Bad(path, "is a reference, which only aurora-ctl resolves; give the value itself");
    } else if (!kinds::IsRedacted(text) &&
               (text.size() > kSecretTextBytesMax ||
                std::any_of(text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }))) {
      return kinds::Bad(path, "must have at most 8192 printable ASCII characters");
    }
  }
  return absl::OkStatus();
}

absl::Status SealSecretTexts(const crypto::SealKeys& keys, std::string_view row, const Message* stored, Message* entity,
                             bool unread_secrets) {
  const std::unique_ptr<Message> old(entity->New());
  if (stored != nullptr) {
    old->CopyFrom(*stored);
  }
  const std::vector<FoundSecret> old_secrets = SecretTextsOf(old.get());
  for (const FoundSecret& secret : SecretTextsOf(entity)) {
    const auto before = std::ranges::find(old_secrets, secret.path, &FoundSecret::path);
    const bool is_stored = before != old_secrets.end();
    if (unread_secrets && secret.text->text() == schema::kUnreadSecret) {
      if (is_stored) {
        *secret.text = *before->text;
        continue;
      }
      secret.text->set_text("unread");
    }
    if (is_stored && kinds::IsRedacted(secret.text->text())) {
      AURORA_RETURN_IF_ERROR(CheckSameServers(*before, secret));
    }
    AURORA_RETURN_IF_ERROR(SealOne(keys, std::string(row) + "/" + secret.path,
                                   is_stored ? *before->text : v1::SecretText::default_instance(), secret));
  }
  return absl::OkStatus();
}

absl::Status MoveSecretTexts(const crypto::SealKeys& keys, const std::string& from_row, const std::string& to_row,
                             Message* entity) {
  for (const FoundSecret& secret : SecretTextsOf(entity)) {
    const auto opened = crypto::Open(keys, secret.text->sealed(), from_row + "/" + secret.path);
    if (!opened.ok()) {
      secret.text->Clear();
      continue;
    }
    AURORA_ASSIGN_OR_RETURN(*secret.text->mutable_sealed(),
                            crypto::Seal(keys.current.Reveal(), opened->Reveal(), to_row + "/" + secret.path));
  }
  return absl::OkStatus();
}

absl::Status MoveCredentials(const crypto::SealKeys& keys, const std::string& new_name, v1::ProviderSpec& provider) {
  google::protobuf::RepeatedPtrField<v1::SealedCredential> stored;
  stored.Swap(provider.mutable_credentials());
  for (v1::SealedCredential& credential : stored) {
    const auto opened = crypto::Open(keys, credential.sealed(), "provider/" + provider.name() + "/" + credential.id());
    if (opened.ok()) {
      const std::string aad = "provider/" + new_name + "/" + credential.id();
      AURORA_ASSIGN_OR_RETURN(*credential.mutable_sealed(), crypto::Seal(keys.current.Reveal(), opened->Reveal(), aad));
      *provider.add_credentials() = std::move(credential);
    }
  }
  return absl::OkStatus();
}

std::vector<StoredSecret> SealedTextsOf(std::string_view row, Message* entity) {
  std::vector<StoredSecret> sealed;
  for (const FoundSecret& secret : SecretTextsOf(entity)) {
    sealed.push_back({secret.text->sealed(), std::string(row) + "/" + secret.path});
  }
  return sealed;
}

void RedactSecretTexts(Message* entity) {
  for (const auto& [path, holder, field, secret, origins] : SecretTextsOf(entity)) {
    if (!kinds::IsRedacted(secret->text())) {
      secret->set_text(RedactedText(*field, secret->text()));
    }
  }
}

}  // namespace aurora::admin
