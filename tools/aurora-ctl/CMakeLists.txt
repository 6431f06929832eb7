if(AURORA_GRPC_FREE)
  return()
endif()
aurora_module(ctl PCH messages
  SOURCES app.cc apply_steps.cc client.cc completion.cc connect.cc contexts.cc csv.cc entry.cc exit_codes.cc flags.cc help.cc kinds.cc
       logins.cc mistakes.cc names.cc output.cc price.cc session.cc set.cc sources.cc times.cc access/admin_tokens.cc
       access/login.cc commands/apply.cc commands/audit.cc commands/backup.cc commands/cluster.cc commands/entities.cc
       commands/catalog.cc commands/changes.cc traffic/commands.cc plans/review.cc plans/text.cc plans/rehearse.cc
       traffic/explain.cc commands/export.cc commands/failover.cc commands/import.cc commands/members_key.cc commands/invitations.cc
       commands/keys.cc commands/limits.cc commands/local.cc commands/prices.cc commands/shared.cc commands/status.cc
       traffic/budget_bills.cc traffic/monthly.cc traffic/report.cc traffic/usage.cc traffic/causes.cc traffic/grouping.cc
          traffic/findings.cc traffic/log_pages.cc commands/dependents.cc commands/workflow_test.cc commands/backup_transfer.cc reference.cc
       commands/objects.cc result.cc access/review.cc commands/model_changes.cc traffic/secrets.cc
       commands/cordon.cc commands/kubernetes.cc commands/mcp.cc commands/people.cc
       commands/erasure.cc commands/region.cc field_flags.cc
       litellm_proxy.cc router_serves.cc differences.cc undescribed.cc upgrade/changed_defaults.cc upgrade/check.cc upgrade/survey.cc
       reconcile/account.cc reconcile/anthropic.cc reconcile/command.cc reconcile/corrections.cc reconcile/findings.cc
       reconcile/ledger.cc reconcile/openai.cc reconcile/price_checks.cc reconcile/records.cc reconcile/statement.cc
       reconcile/stored_prices.cc reconcile/vendor_api.cc
  DEPS aurora::base aurora::config aurora::crypto aurora::policyfile aurora::httpclient aurora::guardrails_config
       aurora::litellm aurora::idprovider aurora::openid aurora::protojson aurora::proto gRPC::grpc++
  PRIVATE_DEPS aurora::catalog aurora::fields aurora::json aurora::client_loopback aurora::kube_secrets CLI11::CLI11
       aurora::routing_router aurora::startup_policy aurora::time_zone aurora::verdicts absl::time)
aurora_compiled_by(ctl target)
target_compile_definitions(${target} PRIVATE AURORA_VERSION="${AURORA_VERSION}")
aurora_binary(aurora-ctl SOURCES main.cc DEPS aurora::ctl)
