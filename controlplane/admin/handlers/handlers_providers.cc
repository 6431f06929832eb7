// Calls for providers. Stored ones have encrypted credentials. Those from the environment are shown and cannot be
// changed.
#include <algorithm>

#include "controlplane/admin/handlers/catalog_impl.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/own_providers.h"
#include "controlplane/admin/handlers/policy/secret_texts.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/secrets.h"
#include "shared/aws/sigv4.h"
#include "shared/config/provider.h"
#include "shared/config/secret_file.h"
#include "shared/config/value.h"
#include "shared/crypto/seal.h"
#include "shared/fields/values.h"
#include "shared/http/url.h"
#include "shared/protojson/zeros.h"
#include "shared/provider/identity.h"
#include "shared/provider/placeholder.h"
#include "shared/schema/unread_secret.h"

namespace aurora::admin {
namespace {

template <class Credential>
uint32_t WeightOf(const Credential& credential) {
  return credential.has_weight() ? credential.weight() : 1;
}

struct ProviderTraits {
  using Spec = v1::ProviderSpec;
  using View = v1::Provider;
  static constexpr std::string_view kKind = schema::kProvider;

  // Leaves out the credentials: SealAll adds them, because it needs the stored ones.
  static Spec ToSpec(const View& v) {
    Spec s;
    fields::CopySettings(kKind, v, &s);
    // Rows always have these two, so that an absent and an empty one are the same value.
    s.mutable_timeouts();
    s.mutable_resilience();
    s.set_enabled(!v.has_enabled() || v.enabled());
    return s;
  }
  static void ToView(const Spec& s, View* v) {
    fields::CopySettings(kKind, s, v);
    for (const v1::SealedCredential& c : s.credentials()) {
      v1::ProviderCredential* out = v->add_credentials();
      out->set_id(c.id());
      out->set_weight(WeightOf(c));
      out->set_redacted_value(c.redacted());
    }
    for (v1::ProviderHeader& header : *v->mutable_headers()) {
      header.mutable_value()->clear_sealed();
    }
    v->set_source("stored");
  }
};

void EnvironmentToView(const config::Config& config, const config::ProviderConfig& p, v1::Provider* v) {
  v->set_name(p.name);
  v->set_type(static_cast<v1::ProviderType>(p.type));
  v->set_base_url(p.base_url);
  v->set_api_version(p.api_version);
  v->set_region(p.region);
  v->set_token_url(p.token_url);
  v->set_role_arn(p.role_arn);
  v->set_external_id(p.external_id);
  if (!p.api_key.empty()) {
    v1::ProviderCredential* c = v->add_credentials();
    c->set_id("environment");
    c->set_weight(1);
    const auto file = config::FindApiKeyFile(config, p);
    c->set_redacted_value(file == nullptr ? p.api_key.Redacted() : file->value().Redacted());
  }
  for (const std::string& m : p.models) {
    v->add_models(m);
  }
  v->mutable_timeouts()->set_connect_ms(p.timeouts.connect.millis());
  v->mutable_timeouts()->set_first_byte_ms(p.timeouts.first_byte.millis());
  v->mutable_timeouts()->set_idle_ms(p.timeouts.idle.millis());
  v->mutable_timeouts()->set_total_ms(p.timeouts.total.millis());
  // In the API 0 means "the default"; in the configuration 0 means "none".
  const auto none_is_minus_one = [](int n) { return n == 0 ? -1 : n; };
  v->mutable_resilience()->set_max_retries(none_is_minus_one(p.resilience.max_retries));
  v->mutable_resilience()->set_breaker_failures(none_is_minus_one(p.resilience.breaker_failures));
  v->mutable_resilience()->set_breaker_open_ms(p.resilience.breaker_open.millis());
  v->mutable_resilience()->set_cooldown_ms(p.resilience.cooldown.millis());
  v->mutable_resilience()->set_resend_unanswered(p.resilience.resend_unanswered);
  v->mutable_capability_overrides()->Add(p.capability_overrides.begin(), p.capability_overrides.end());
  v->mutable_forward_headers()->Add(p.forward_headers.begin(), p.forward_headers.end());
  v->set_ca_file(p.ca_file);
  v->set_stamp(p.stamp);
  v->set_share_objects(p.share_objects);
  v->set_deny_unowned_objects(p.deny_unowned_objects);
  v->set_queue_ms(p.queue.millis());
  v->set_pool(p.pool);
  v->set_client_credential(p.client_credential);
  if (p.self_hosted.has_value()) {
    v->set_self_hosted(*p.self_hosted);
  }
  v->set_address_concurrency(p.address_concurrency);
  v->set_enabled(true);
  v->set_source("environment");
}

absl::Status OwnProviderIsReadOnly(const std::string& name) {
  return FailedPrecondition("provider \"" + name +
                            "\" is configured in this node's environment or file and is "
                            "read-only here; change it there, and restart the node");
}

// Scheme, host and port to which a provider's requests and credentials are sent.
template <class Provider>
std::string OriginOf(const Provider& p) {
  const std::string url =
      p.base_url().empty() && provider::Known(p.type())
          ? provider::DefaultUrl(provider::InfoOf(static_cast<provider::Type>(p.type())), p.region())
          : p.base_url();
  const auto parsed = http::ParseBaseUrl(url);
  return parsed.ok() ? (parsed->tls ? "https://" : "http://") + parsed->authority : url;
}

// Encrypts credentials again if they were encrypted with another key than the present one. Those that cannot be
// decrypted are kept.
absl::Status Reseal(const crypto::SealKeys& keys, const std::string& provider, v1::SealedCredential* credential) {
  if (!crypto::SealedWithOther(keys.current.Reveal(), credential->sealed())) {
    return absl::OkStatus();
  }
  const std::string aad = "provider/" + provider + "/" + credential->id();
  if (const auto opened = crypto::Open(keys, credential->sealed(), aad); opened.ok()) {
    AURORA_ASSIGN_OR_RETURN(*credential->mutable_sealed(), crypto::Seal(keys.current.Reveal(), opened->Reveal(), aad));
  }
  return absl::OkStatus();
}

// For a dry run that adds a credential without knowing it. The text also passes for a pair of AWS keys.
absl::Status SealUnread(const crypto::SealKeys& keys, const std::string& aad, v1::SealedCredential* credential) {
  if (keys.current.empty()) {
    return FailedPrecondition("credentials cannot be stored: this node has no AURORA_ENCRYPTION_KEY");
  }
  AURORA_ASSIGN_OR_RETURN(*credential->mutable_sealed(), crypto::Seal(keys.current.Reveal(), "UNREAD:unread", aad));
  credential->set_redacted(schema::kUnreadSecret);
  return absl::OkStatus();
}

// Makes the encrypted credentials of a put. A credential with an api_key is encrypted, or kept if the stored one holds
// the same text. One without an api_key keeps the stored credential of the same id. Credentials that were encrypted
// with the previous key are encrypted again.
absl::Status SealAll(const v1::Provider& in, const crypto::SealKeys& keys, const v1::ProviderSpec& old,
                     bool unread_secrets, v1::ProviderSpec* spec) {
  for (int i = 0; i < in.credentials_size(); ++i) {
    const v1::ProviderCredential& c = in.credentials(i);
    const std::string id = c.id().empty() ? "key-" + std::to_string(i + 1) : c.id();
    const std::string field = kinds::Indexed("credentials", i);
    const auto stored = std::find_if(old.credentials().begin(), old.credentials().end(),
                                     [&](const v1::SealedCredential& s) { return s.id() == id; });
    v1::SealedCredential* out = spec->add_credentials();
    const std::string aad = "provider/" + in.name() + "/" + id;
    bool other = false;  // encrypted with another key than the present one
    if (stored != old.credentials().end()) {
      *out = *stored;
      other = crypto::SealedWithOther(keys.current.Reveal(), stored->sealed());
    }
    out->set_id(id);
    out->set_weight(WeightOf(c));
    if (unread_secrets && c.api_key() == schema::kUnreadSecret) {
      if (stored == old.credentials().end()) {
        AURORA_RETURN_IF_ERROR(SealUnread(keys, aad, out));
      }
      continue;
    }
    if (!c.has_api_key()) {
      if (stored == old.credentials().end()) {
        return kinds::Bad(field + ".api_key",
                          "is required: no credential with id \"" + id + "\" is stored");
      }
      // A user who may change a URL need not know the credentials. Without this rule, changing the URL would send the
      // credentials to a server of that user's choice.
      const std::string from = OriginOf(old);
      const std::string to = OriginOf(in);
      if (from != to) {
        return kinds::Bad(field + ".api_key", "is required again: requests move from " + from + " to " + to +
                                                  ", and a stored key is not sent to another host");
      }
      if (old.token_url() != in.token_url()) {
        return kinds::Bad(field + ".api_key",
                          "is required again: token_url changes, and a stored key is not sent to another host");
      }
      AURORA_RETURN_IF_ERROR(Reseal(keys, in.name(), out));
      continue;
    }
    const std::string api_key(config::Trim(c.api_key()));  // a file's last line end is no part of the key
    if (api_key.empty() || api_key.size() > 8192) {
      return kinds::Bad(field + ".api_key", "must have 1 to 8192 characters");
    }
    if (api_key.starts_with("env:") || api_key.starts_with("file:")) {
      return kinds::Bad(field + ".api_key", "is a reference, which only aurora-ctl resolves; give the key itself");
    }
    if (provider::NamesVariable(api_key)) {
      return kinds::Bad(field + ".api_key",
                        "is the name of a variable; give the key itself, or env:NAME in a file for aurora-ctl");
    }
    if (provider::IsIdentity(provider::InfoOf(static_cast<provider::Type>(in.type())).tokens, api_key)) {
      return kinds::Bad(field + ".api_key", std::string(provider::kIdentityRefused));
    }
    if (!provider::InfoOf(static_cast<provider::Type>(in.type())).signing_name.empty() &&
        api_key.find(':') != std::string::npos && !aws::ParseKeys(api_key).has_value()) {
      return kinds::Bad(field + ".api_key", std::string(aws::kKeysWanted));
    }
    const bool is_file = provider::InfoOf(static_cast<provider::Type>(in.type())).tokens ==
                             provider::TokenSource::kGoogle && api_key.starts_with('{');
    if (!is_file && std::any_of(api_key.begin(), api_key.end(), [](char k) { return k <= ' ' || k > '~'; })) {
      return kinds::Bad(field + ".api_key", "contains a space, a line break or a character that is not allowed in a "
                                            "header");
    }
    if (keys.current.empty()) {
      return FailedPrecondition(
          "credentials cannot be stored: this node has no AURORA_ENCRYPTION_KEY (base64 of 32 "
          "bytes, read by both "
          "processes). Set it and restart, or configure the provider in the environment");
    }
    if (stored != old.credentials().end() && !other) {
      const auto opened = crypto::Open(keys, stored->sealed(), aad);
      if (opened.ok() && opened->Reveal() == api_key) {
        continue;
      }
    }
    AURORA_ASSIGN_OR_RETURN(std::string sealed, crypto::Seal(keys.current.Reveal(), api_key, aad));
    out->set_sealed(sealed);
    out->set_redacted(crypto::Secret(api_key).Redacted());
  }
  return absl::OkStatus();
}

// The type and the region choose the host too, which SealSecretTexts does not know.
absl::Status SealHeaders(const crypto::SealKeys& keys, const v1::ProviderSpec& old, bool unread_secrets,
                         v1::ProviderSpec* spec) {
  AURORA_RETURN_IF_ERROR(CheckSecretTexts(spec));
  for (const v1::ProviderHeader& header : spec->headers()) {
    if (unread_secrets && header.value().text() == schema::kUnreadSecret) {
      continue;
    }
    if (kinds::IsRedacted(header.value().text()) && !old.headers().empty() && OriginOf(old) != OriginOf(*spec)) {
      return kinds::Bad("headers[" + header.name() + "].value",
                        "is required again: requests move to " + OriginOf(*spec) +
                            ", and a stored secret is not sent to another host");
    }
  }
  return SealSecretTexts(keys, std::string(schema::kProvider) + "/" + spec->name(), &old, spec, unread_secrets);
}

// The data plane would leave out a provider whose credentials cannot assume its role.
absl::Status CheckKeysOfRole(const crypto::SealKeys& keys, const v1::ProviderSpec& spec) {
  for (int i = 0; i < spec.credentials_size() && !spec.role_arn().empty(); ++i) {
    const v1::SealedCredential& credential = spec.credentials(i);
    const auto opened = crypto::Open(keys, credential.sealed(), "provider/" + spec.name() + "/" + credential.id());
    if (opened.ok() && !aws::ParseKeys(opened->Reveal()).has_value()) {
      return kinds::Bad(kinds::Indexed("credentials", i) + ".api_key", std::string(provider::kRoleNeedsKeys));
    }
  }
  return absl::OkStatus();
}

// Names the stored credentials, so that SealAll keeps them.
void NameStored(const v1::ProviderSpec& old, v1::Provider* in) {
  in->clear_credentials();
  for (const v1::SealedCredential& stored : old.credentials()) {
    v1::ProviderCredential* const kept = in->add_credentials();
    kept->set_id(stored.id());
    kept->set_weight(WeightOf(stored));
  }
}

store::WriteRequest ProviderWrite(const Deps& deps, const Caller& caller, const v1::PutProviderRequest& r,
                                  bool unread_secrets = false) {
  store::Edit edit =
      [in = r.provider(), unread_secrets, reseal_only = r.reseal_only(), keep = r.keep_credentials(),
       now = deps.unix_ms(), &config = *deps.config,
       keys = crypto::SealKeys(deps.config->storage.encryption_key, deps.config->storage.encryption_key_previous)](
          const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    if (OwnProviderInEffect(config, ctx.reader, in.name()) != nullptr) {
      return OwnProviderIsReadOnly(in.name());
    }
    v1::ProviderSpec old;
    if (ctx.current.resolved) {
      AURORA_ASSIGN_OR_RETURN(old, DecodeStored<v1::ProviderSpec>(*ctx.current.resolved));
    }
    if (reseal_only) {
      if (!ctx.current.resolved) {
        return NotFound("there is no stored provider " + in.name());
      }
      for (v1::SealedCredential& credential : *old.mutable_credentials()) {
        AURORA_RETURN_IF_ERROR(Reseal(keys, in.name(), &credential));
      }
      AURORA_RETURN_IF_ERROR(SealHeaders(keys, v1::ProviderSpec(old), /*unread_secrets=*/false, &old));
      return PutEdit(ctx, std::move(old), now);
    }
    v1::Provider provider = in;
    if (keep) {
      NameStored(old, &provider);
    }
    v1::ProviderSpec spec = ProviderTraits::ToSpec(provider);
    spec.set_expects_estimates(old.expects_estimates() || old.base_url() != spec.base_url());
    AURORA_RETURN_IF_ERROR(SealAll(provider, keys, old, unread_secrets, &spec));
    AURORA_RETURN_IF_ERROR(SealHeaders(keys, old, unread_secrets, &spec));
    AURORA_RETURN_IF_ERROR(CheckKeysOfRole(keys, spec));
    AURORA_RETURN_IF_ERROR(kinds::Validate(spec));
    return PutEdit(ctx, std::move(spec), now);
  };
  return {std::string(schema::kProvider), r.provider().name(), RequireUpgradedNodes(deps.cluster, std::move(edit)),
          AuditOf(caller, "put")};
}

}  // namespace

absl::StatusOr<Plan> PlanProvider(const DocumentIn& in) {
  v1::PutProviderRequest request;
  v1::Provider& provider = *request.mutable_provider();
  AURORA_ASSIGN_OR_RETURN(const std::vector<std::string> given,
                          protojson::FromWrittenText(in.spec, &provider, in.caller.explicit_zero));
  request.set_keep_credentials(std::find(given.begin(), given.end(), "credentials") == given.end());
  AURORA_RETURN_IF_ERROR(kinds::TakeName("name", in.name, provider.mutable_name()));
  v1::ProviderSpec spec = ProviderTraits::ToSpec(provider);
  AURORA_RETURN_IF_ERROR(kinds::Validate(spec));
  spec.clear_headers();  // They hold secrets.
  return Plan{std::string(schema::kProvider), provider.name(),
              ProviderWrite(in.deps, in.caller, request, in.unread_secrets), nullptr, spec.SerializeAsString()};
}

absl::StatusOr<std::string> ShowProvider(const store::Entry& entry) {
  return ShowKind<ProviderTraits>(entry);
}

void PolicyCalls::Handle(const Caller&, const v1::ListProvidersRequest& r, Reply<v1::ListProvidersResponse> reply) {
  const auto page = PageOf(r.page_size(), r.page_token());
  if (!page.ok()) {
    reply(page.status());
    return;
  }
  ReplyFromStore<v1::ListProvidersResponse>(
      *deps_.store, std::move(reply),
      [this, page = *page](store::Reader& reader, v1::ListProvidersResponse* out) -> absl::Status {
        if (page.after.empty()) {  // the first page begins with the providers from the environment
          for (const config::ProviderConfig& p : deps_.config->providers) {
            if (OwnProviderInEffect(*deps_.config, reader, p.name) != nullptr) {
              EnvironmentToView(*deps_.config, p, out->add_providers());
            }
          }
        }
        return ListInto(reader, schema::kProvider, page, out,
                        [this, &reader](const store::Entry& e, v1::ListProvidersResponse* o) -> absl::Status {
                          return OwnProviderInEffect(*deps_.config, reader, e.id) != nullptr
                                     ? absl::OkStatus()
                                     : EntryToView<ProviderTraits>(e, o->add_providers());
                        });
      });
}

void PolicyCalls::Handle(const Caller&, const v1::GetProviderRequest& r, Reply<v1::GetProviderResponse> reply) {
  ReplyFromStore<v1::GetProviderResponse>(
      *deps_.store, std::move(reply),
      [this, name = r.name()](store::Reader& reader, v1::GetProviderResponse* out) -> absl::Status {
        if (const config::ProviderConfig* const own = OwnProviderInEffect(*deps_.config, reader, name)) {
          EnvironmentToView(*deps_.config, *own, out->mutable_provider());
          return absl::OkStatus();
        }
        AURORA_ASSIGN_OR_RETURN(const store::Entry entry, GetLive(reader, schema::kProvider, name));
        return EntryToView<ProviderTraits>(entry, out->mutable_provider());
      });
}

void PolicyCalls::Handle(const Caller& c, const v1::PutProviderRequest& r, Reply<v1::PutProviderResponse> reply) {
  const absl::Status status =
      r.reseal_only() ? absl::OkStatus() : kinds::Validate(ProviderTraits::ToSpec(r.provider()));
  if (!status.ok()) {
    reply(status);
    return;
  }
  ReplyToWrite<v1::PutProviderResponse>(
      deps_, c,
      ProviderWrite(deps_, c, r),
      r.options(), v1::WAIT_FOR_LOCAL, std::move(reply),
      FillPut<ProviderTraits, v1::PutProviderResponse>(
          [](v1::PutProviderResponse* o) { return o->mutable_provider(); }));
}

void PolicyCalls::Handle(const Caller& c, const v1::DeleteProviderRequest& r, Reply<v1::DeleteProviderResponse> reply) {
  store::WriteRequest write = DeleteWrite(c, schema::kProvider, r.name());
  write.edit = [&config = *deps_.config, remove = std::move(write.edit)](const store::EditContext& ctx) {
    const bool is_only_own =
        !ctx.current.resolved && OwnProviderInEffect(config, ctx.reader, ctx.current.id) != nullptr;
    return is_only_own ? OwnProviderIsReadOnly(ctx.current.id) : remove(ctx);
  };
  ReplyToWrite<v1::DeleteProviderResponse>(
      deps_, c, std::move(write), r.options(), v1::WAIT_FOR_LOCAL, std::move(reply),
      [](const store::WriteResult&, v1::DeleteProviderResponse*) { return absl::OkStatus(); });
}

}  // namespace aurora::admin
