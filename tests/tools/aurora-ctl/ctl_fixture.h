// A server that records the requests of aurora-ctl, and a call of aurora-ctl with it.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <grpcpp/grpcpp.h>
#include <nlohmann/json.hpp>

#include "shared/protojson/protojson.h"
#include "tests/support/test.h"
#include "tests/tools/aurora-ctl/partial_service.h"
#include "tools/aurora-ctl/app.h"

namespace aurora::ctl::testing {

using grpc::ServerContext;
using grpc::Status;
using Json = nlohmann::ordered_json;

class Admin : public PartialService<Admin> {
 public:
  Admin() { AddMethods(); }
  Status ListAuthKeys(ServerContext*, const v1::ListAuthKeysRequest* q, v1::ListAuthKeysResponse* r) {
    v1::AuthKey* const key = r->add_auth_keys();
    key->set_id(q->page_token().empty() ? "k1" : "k2");
    key->set_name("twin");
    if (q->page_token().empty()) {
      key->mutable_deactivated_at()->set_seconds(1);
      r->mutable_auth_keys()->Add(more_keys.begin(), more_keys.end());
    }
    r->set_next_page_token(q->page_token().empty() ? "more" : "");
    return Status::OK;
  }
  Status GetAuthKey(ServerContext*, const v1::GetAuthKeyRequest* q, v1::GetAuthKeyResponse* r) {
    if (q->id() == "gone") {
      return {grpc::StatusCode::NOT_FOUND, "no auth key gone"};
    }
    r->mutable_auth_key()->set_id(q->id());
    r->mutable_auth_key()->mutable_rate_limits()->set_tokens_per_day(7);
    return Status::OK;
  }
  Status GetSyncStatus(ServerContext*, const v1::GetSyncStatusRequest*, v1::GetSyncStatusResponse* r) {
    r->set_enabled(clustered);
    r->set_caught_up(true);
    r->set_converged(true);
    r->add_peers()->set_node_id("n2");
    return Status::OK;
  }
  Status GetFailoverStatus(ServerContext*, const v1::GetFailoverStatusRequest*, v1::GetFailoverStatusResponse* r) {
    r->set_enabled(clustered);
    return Status::OK;
  }
  Status CreateAuthKey(ServerContext* c, const v1::CreateAuthKeyRequest* q, v1::CreateAuthKeyResponse* r) {
    const auto at = c->client_metadata().find("authorization");
    token = at == c->client_metadata().end() ? "" : std::string(at->second.data(), at->second.size());
    created = *q;
    time_left = c->deadline() - std::chrono::system_clock::now();
    *r->mutable_auth_key() = q->auth_key();
    r->mutable_auth_key()->set_id("new");
    r->mutable_auth_key()->set_value("sk_aur_x");
    if (std::ranges::contains(q->auth_key().allowed_models().values(), "gpt4")) {
      r->add_warnings("allowed_models[0]: no provider here has a model \"gpt4\"");
    }
    return Status::OK;
  }
  Status UpdateAuthKey(ServerContext*, const v1::UpdateAuthKeyRequest* q, v1::UpdateAuthKeyResponse* r) {
    updated = *q;
    *r->mutable_auth_key() = q->auth_key();
    return Status::OK;
  }
  Status DeactivateAuthKey(ServerContext*, const v1::DeactivateAuthKeyRequest* q, v1::DeactivateAuthKeyResponse* r) {
    r->mutable_propagation()->set_members(2);
    r->mutable_propagation()->set_enforced(1);
    if (q->id() == "lonely") {
      r->mutable_propagation()->add_unreachable("n2");
    }
    if (q->id() == "forsaken") {
      r->mutable_propagation()->add_gone("n3");
    }
    return Status::OK;
  }
  Status GetUsageSummary(ServerContext*, const v1::GetUsageSummaryRequest* q, v1::GetUsageSummaryResponse* r) {
    asked_key = q->filter().auth_key_id();
    r->mutable_total();
    r->add_groups()->set_name("a-name");
    r->mutable_since()->set_seconds(q->has_since() ? q->since().seconds() : 86'400);
    return Status::OK;
  }
  Status ListUsage(ServerContext*, const v1::ListUsageRequest* request, v1::ListUsageResponse* r) {
    if (request->filter().errors() && request->page_token().empty()) {
      r->set_next_page_token("60000000");
      r->mutable_searched_back_to()->set_seconds(60);
      return Status::OK;
    }
    v1::UsageEntry* const entry = r->add_entries();
    entry->set_id(1);
    entry->set_user_path("/team");
    entry->set_cost_nano_usd(97'500);
    return Status::OK;
  }
  Status ListProviders(ServerContext*, const v1::ListProvidersRequest*, v1::ListProvidersResponse* r) {
    r->add_providers()->set_name("openai");
    return Status::OK;
  }
  Status GetAlias(ServerContext*, const v1::GetAliasRequest* q, v1::GetAliasResponse* r) {
    if (q->name() != "chat") {
      return {grpc::StatusCode::NOT_FOUND, "no alias"};
    }
    r->mutable_alias()->add_targets()->set_model("other/gpt");
    r->mutable_alias()->mutable_targets(0)->set_order(1);
    r->mutable_alias()->add_targets()->set_model("openai/gpt");
    return Status::OK;
  }
  Status ListAliases(ServerContext*, const v1::ListAliasesRequest*, v1::ListAliasesResponse* r) {
    return r->add_aliases()->ParseFromString(stored) ? Status::OK : Status(grpc::StatusCode::INTERNAL, "not stored");
  }
  // Like a node, it checks all documents before it writes one.
  Status Apply(ServerContext*, const v1::ApplyRequest* q, v1::ApplyResponse* r) {
    std::string alias_after = stored;
    for (const v1::ApplyDocument& document : q->documents()) {
      const std::string where = "documents[" + std::to_string(r->documents_size()) + "].";
      v1::AppliedDocument* const applied = r->add_documents();
      applied->set_kind(document.kind());
      if (document.kind() == "Alias") {
        v1::Alias alias;
        if (const auto given = protojson::FromJsonText(document.spec(), &alias); !given.ok()) {
          return {grpc::StatusCode::INVALID_ARGUMENT, where + "spec." + std::string(given.status().message())};
        }
        alias.set_name(document.name());
        const std::string before = std::exchange(alias_after, alias.SerializeAsString());
        applied->set_name(document.name());
        applied->set_result(before.empty() ? "created" : before == alias_after ? "unchanged" : "changed");
      } else if (!std::set<std::string>{"Budget", "Guardrail", "Pricing", "RateLimit"}.contains(document.kind())) {
        return {grpc::StatusCode::INVALID_ARGUMENT, where + "kind: cannot be applied"};
      } else if (document.spec().contains("bad")) {
        return {grpc::StatusCode::INVALID_ARGUMENT, where + "spec.type: want one of this and that"};
      } else {
        entity.set_kind(document.kind());
        entity.set_name(document.name());
        entity.set_entity(document.spec());
        applied->set_name(document.name() + "@now");
        applied->set_result("created");
        applied->add_warnings("it surprises");
      }
    }
    if (!q->dry_run()) {
      stored = alias_after;
      puts += q->documents_size();
    }
    return Status::OK;
  }
  Status PutEntity(ServerContext*, const v1::PutEntityRequest* q, v1::PutEntityResponse* r) {
    if (q->entity().find("bad") != std::string::npos) {
      return {grpc::StatusCode::INVALID_ARGUMENT, "type: want one of this and that"};
    }
    entity = *q;
    r->set_name(q->name() + "@now");
    r->set_created(true);
    r->add_warnings("it surprises");
    puts += q->dry_run() ? 0 : 1;
    return Status::OK;
  }
  Status ListEntities(ServerContext*, const v1::ListEntitiesRequest* q, v1::ListEntitiesResponse* r) {
    if (q->kind() == "Workflow") {
      r->add_entities(R"({"id":"w1","scope":"openai/#/team","active":true,"provider":"openai","user_path":"/team",)"
                      R"("features":{"guardrails":true},"guardrails":[{"ref":"gGuardrail","step":1}]})");
      return Status::OK;
    }
    if (q->kind() == "Pricing" && !q->page_token().empty()) {
      r->add_entities(R"({"selector":"m","effective_from":"2026-01-02T00:00:00Z","input_per_mtok":2,)"
                      R"("output_per_mtok":10,"cached_input_per_mtok":1})");
      r->add_entities(R"({"selector":"m","effective_from":"2026-01-01T00:00:00Z","output_per_mtok":7})");
      return Status::OK;
    }
    r->set_next_page_token(q->kind() == "Pricing" ? "more" : "");
    if (q->kind() == "Budget") {
      r->add_entities(R"({"scope":"path:/team","period":"week","limit_usd":5,"alert_percent":70,"enabled":true})");
      return Status::OK;
    }
    r->add_entities(R"({"name":"g)" + q->kind() + R"(","type":"pii_redact","config":{}})");
    return Status::OK;
  }
  Status GetEntity(ServerContext*, const v1::GetEntityRequest* q, v1::GetEntityResponse*) {
    read = q->name();
    return Status::OK;
  }
  Status GetCatalogModel(ServerContext*, const v1::GetCatalogModelRequest* q, v1::GetCatalogModelResponse* r) {
    if (q->name() != "known" && q->name() != "ambiguous") {
      return {grpc::StatusCode::NOT_FOUND, "not in the catalog"};
    }
    for (const double output : {8.0, q->name() == "known" ? 8.0 : 9.0}) {
      r->add_matches()->mutable_model()->add_prices()->set_output_per_mtok(output);
    }
    return Status::OK;
  }
  Status Explain(ServerContext*, const v1::ExplainRequest* q, v1::ExplainResponse*) {
    explained = *q;
    return Status::OK;
  }
  Status DeleteAlias(ServerContext*, const v1::DeleteAliasRequest*, v1::DeleteAliasResponse*) {
    return {grpc::StatusCode::UNAUTHENTICATED, "token refused"};
  }
  Status CreateBackup(ServerContext*, const v1::CreateBackupRequest* q, v1::CreateBackupResponse* r) {
    r->mutable_backup()->set_name(q->name().empty() ? "made-up" : q->name());
    return Status::OK;
  }
  Status ListBackups(ServerContext*, const v1::ListBackupsRequest*, v1::ListBackupsResponse* r) {
    r->add_backups()->set_name("one");
    return Status::OK;
  }
  Status VerifyBackup(ServerContext*, const v1::VerifyBackupRequest* q, v1::VerifyBackupResponse*) {
    return q->name() == "bad" ? Status(grpc::StatusCode::DATA_LOSS, "its rows do not fit")
                              : Status(grpc::StatusCode::NOT_FOUND, "no backup");
  }
  Status DeleteBackup(ServerContext*, const v1::DeleteBackupRequest* q, v1::DeleteBackupResponse*) {
    return q->name() == "mine" ? Status::OK : Status(grpc::StatusCode::NOT_FOUND, "no backup");
  }
  Status RestoreBackup(ServerContext*, const v1::RestoreBackupRequest* q, v1::RestoreBackupResponse* r) {
    if (!q->new_cluster()) {
      return {grpc::StatusCode::FAILED_PRECONDITION, "of another cluster; --new-cluster restores it anyway"};
    }
    r->set_changed(3);
    return Status::OK;
  }
  Status GetNodeStatus(ServerContext*, const v1::GetNodeStatusRequest*, v1::GetNodeStatusResponse* r) {
    r->set_node_id("n1");
    if (!healthy) {
      r->add_reasons("the data plane is down");
    }
    return Status::OK;
  }

  std::string token;
  std::string asked_key;
  std::vector<v1::AuthKey> more_keys;
  v1::CreateAuthKeyRequest created;
  std::chrono::system_clock::duration time_left{};  // of that call
  v1::UpdateAuthKeyRequest updated;
  std::string stored;
  v1::PutEntityRequest entity;
  v1::ExplainRequest explained;
  std::string read;
  int puts = 0;
  bool clustered = false;
  bool healthy = true;
};

struct Fixture {
  Admin admin;
  int port = 0;
  std::unique_ptr<grpc::Server> server;
  std::ostringstream out;
  std::ostringstream err;

  Fixture() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    builder.RegisterService(&admin);
    server = builder.BuildAndStart();
    REQUIRE(server != nullptr);
  }
  ~Fixture() { server->Shutdown(); }

  int Ctl(const std::vector<std::string>& arguments, const std::string& input = "") {
    std::istringstream in(input);
    out.str("");
    err.str("");
    const std::string address = "127.0.0.1:" + std::to_string(port);
    return Run(arguments, {{"AURORA_CTL_ADDR", address}, {"AURORA_CTL_TOKEN", "t0ken"}}, in, out, err);
  }
};

}  // namespace aurora::ctl::testing
