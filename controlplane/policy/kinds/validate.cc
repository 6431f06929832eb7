#include "controlplane/policy/kinds/validate.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "controlplane/policy/kinds/declared.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/headers.h"
#include "controlplane/policy/kinds/spending.h"
#include "shared/base/status.h"
#include "shared/provider/header_patterns.h"
#include "shared/provider/identity.h"
#include "shared/provider/types.h"

namespace aurora::kinds {
namespace {

absl::Status CheckPool(const v1::ProviderSpec& spec) {
  if (spec.address_concurrency() > 0 && !spec.pool()) {
    return Bad("address_concurrency", std::to_string(spec.address_concurrency()) +
                                          " requires pool: true; to limit the whole provider, use concurrent_requests "
                                          "of a Capacity");
  }
  return absl::OkStatus();
}

// A request must not have two credentials in one header.
absl::Status CheckProviderHeaders(const v1::ProviderSpec& spec, const provider::TypeInfo& type) {
  AURORA_RETURN_IF_ERROR(CheckHeaders("headers", spec.headers()));
  const std::string key_line = absl::AsciiStrToLower(std::string(type.key_header));
  for (int i = 0; i < spec.headers_size(); ++i) {
    const std::string name = absl::AsciiStrToLower(spec.headers(i).name());
    const bool has_key = !spec.credentials().empty();
    const bool has_token = spec.client_credential() || (has_key && type.tokens != provider::TokenSource::kNone);
    if ((has_key && key_line.starts_with(name + ":")) || (has_token && name == "authorization") ||
        (!type.signing_name.empty() && name.starts_with("x-amz-"))) {
      return Bad(Indexed("headers", i) + ".name",
                 Quote(spec.headers(i).name()) + " belongs to the provider's credential; remove one of the two");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckPersonSource(const v1::AuthKeySpec& spec) {
  constexpr size_t kPathMax = 110;  // leaves room for the hash of a name in the 128 bytes of a person's path
  const std::string& header = spec.person_header();
  AURORA_RETURN_IF_ERROR(CheckLoggedHeader("person_header", header, "x-openwebui-user-email"));
  // Below "/", a name would be the path of a team.
  const bool names_people = !header.empty() || spec.person_from_body();
  if (names_people && (spec.user_path().size() < 2 || spec.user_path().size() > kPathMax)) {
    return Bad("user_path", Quote(spec.user_path()) + " cannot have people below it; a key with person_header or " +
                                "person_from_body needs a path such as /team, of at most 110 bytes");
  }
  const bool could_be_team = spec.user_path().size() < 2 && spec.owner().find('@') == std::string::npos;
  if (!spec.owner().empty() && (could_be_team || spec.user_path().size() > kPathMax)) {
    return Bad("owner", Quote(spec.owner()) + " needs a team; give the key a user path such as /team, of at most 110 " +
                            "bytes. Only an e-mail address needs none");
  }
  return absl::OkStatus();
}

absl::Status CheckTags(const v1::AuthKeySpec& spec) {
  for (int i = 0; i < spec.tags_size(); ++i) {
    AURORA_RETURN_IF_ERROR(CheckTag(Indexed("tags", i), spec.tags(i)));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Validate(const v1::AuthKeySpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  AURORA_RETURN_IF_ERROR(CheckPersonSource(spec));
  AURORA_RETURN_IF_ERROR(CheckTags(spec));
  if (spec.has_metadata()) {
    AURORA_RETURN_IF_ERROR(CheckJsonObject("metadata", spec.metadata().text()));
  }
  AURORA_RETURN_IF_ERROR(CheckCount("secrets", spec.secrets_size(), 10));
  for (const v1::KeySecret& s : spec.secrets()) {
    if (s.sha256().size() != 32) {
      return Bad("secrets", "a hash is not 32 bytes");
    }
  }
  return absl::OkStatus();
}

absl::Status Validate(const v1::ProviderSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  if (spec.name() == "status") {
    return Bad("name", "\"status\" is reserved (GET providers/status); choose another");
  }
  const provider::TypeInfo& type = provider::InfoOf(static_cast<provider::Type>(spec.type()));
  if (!spec.region().empty() && !provider::IsRegion(spec.region())) {
    return Bad("region", "\"" + spec.region() + "\" is not allowed, want 1 to 32 of a-z 0-9 -, such as eu-west-1");
  }
  if (spec.base_url().empty() && spec.region().empty() && provider::NeedsRegion(type)) {
    return Bad("region", "is required for " + std::string(type.name) + " without a base_url, e.g. eu-west-1");
  }
  if (spec.base_url().empty() && type.base_url.empty()) {
    return Bad("base_url", "is required for " + std::string(type.name) + ", e.g. " + std::string(type.example_url));
  }
  AURORA_RETURN_IF_ERROR(CheckPool(spec));
  AURORA_RETURN_IF_ERROR(CheckProviderHeaders(spec, type));
  for (int i = 0; i < spec.forward_headers_size(); ++i) {
    // It is not quoted, because it may be a line with its secret.
    if (const std::string_view problem = provider::CheckHeaderPattern(spec.forward_headers(i)); !problem.empty()) {
      return Bad(Indexed("forward_headers", i), std::string(problem));
    }
  }
  if (const std::string_view problem = provider::CheckRoleArn(type.type, spec.role_arn()); !problem.empty()) {
    return Bad("role_arn", Quote(spec.role_arn()) + " " + std::string(problem));
  }
  if (const auto problem = provider::CheckExternalId(spec.role_arn(), spec.external_id()); !problem.empty()) {
    return Bad("external_id", Quote(spec.external_id()) + " " + std::string(problem));
  }
  const auto is_idle = [](const v1::SealedCredential& key) { return key.has_weight() && key.weight() == 0; };
  if (!spec.credentials().empty() && std::ranges::all_of(spec.credentials(), is_idle)) {
    return Bad("credentials", "all have the weight 0, so none would serve; omit the weights, or set enabled: false");
  }
  if (spec.client_credential() && !spec.credentials().empty()) {
    return Bad("client_credential", "true excludes credentials; store those in a second provider");
  }
  return absl::OkStatus();
}

absl::Status Validate(const v1::ModelSpec& spec) {
  return CheckDeclared(spec);
}

absl::Status Validate(const v1::ApplySetSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckSegment("owner", spec.owner()));
  AURORA_RETURN_IF_ERROR(CheckCount("rows", spec.rows_size(), kApplySetRowsMax));
  for (int i = 0; i < spec.rows_size(); ++i) {
    if (spec.rows(i).kind().empty() || spec.rows(i).id().empty()) {
      return Bad(Indexed("rows", i), "needs a kind and an id");
    }
  }
  return absl::OkStatus();
}

absl::Status Validate(const v1::ModelOverrideSpec& spec) {
  if (spec.selector() != "/") {
    AURORA_RETURN_IF_ERROR(CheckName("selector", spec.selector()));
  }
  return CheckDeclared(spec);
}

}  // namespace aurora::kinds
