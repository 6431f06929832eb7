aurora_module(admin_handlers PCH messages
  SOURCES access/forwarded.cc access/handlers_tokens.cc access/key_lookup.cc access/leaf_calls.cc access/team.cc
       access/team_edits.cc access/key_list.cc access/method_table.cc access/serve.cc access/sign_out.cc access/token_book.cc
       access/objects.cc access/revoking.cc
       audit/change_text.cc audit/log.cc audit/pages.cc audit/teach.cc audit/verify.cc
       backup/cluster_nodes.cc backup/in_bucket.cc backup/key_check.cc backup/responder.cc backup/scheduler.cc
       access/personal_keys.cc budgets/credits.cc budgets/forecast.cc budgets/periods.cc budgets/team_budgets.cc
       metadata_filter.cc plans/rule_conditions.cc
       people/block.cc people/block_effects.cc people/lists.cc people/names.cc people/named_usage.cc people/roster.cc
       changes/calls.cc changes/recorder.cc changes/repricer.cc
       changes/undo.cc changes/view.cc changes/revival.cc changes/written_fields.cc backup/exact.cc
       changes/overwrites.cc edits/calls.cc edits/conflict.cc edits/edit.cc edits/moves.cc edits/writer.cc
       erasure/calls.cc erasure/remains.cc erasure/run.cc policy/dated_rows.cc
       handlers.cc handlers_backup.cc node_status.cc traffic/attention.cc traffic/quota_usage.cc
       handlers_catalog.cc handlers_cluster.cc handlers_entities.cc handlers_failover.cc handlers_guardrails.cc
       handlers_keys.cc handlers_models.cc handlers_providers.cc handlers_sync.cc handlers_workflows.cc policy/apply.cc
       policy/apply_set.cc policy/older_nodes.cc policy/path_spellings.cc policy/plan.cc policy/precondition.cc
       policy/capacity_patterns.cc policy/known_policy.cc policy/model_spelling.cc policy/placeholder_key.cc
       policy/reference_finder.cc policy/references.cc policy/secret_texts.cc policy/typing_error.cc
       handlers_webhooks.cc backup/other_nodes.cc policy/declared_secret.cc policy/unreadable_secrets.cc
       policy/new_guardrails.cc policy/catalog_lookup.cc policy/prices.cc
       plans/calls.cc plans/entities.cc plans/rehearsal.cc plans/spending.cc plans/node_traffic.cc
       plans/coverage.cc plans/outage_call.cc plans/unmetered.cc
       policy/undescribed.cc policy/ineffective.cc policy/team_deletion.cc policy/widening.cc policy/own_providers.cc
       listing.cc traffic/budgets.cc traffic/health.cc traffic/keys_and_limits.cc traffic/reports.cc
       token.cc traffic/everywhere.cc traffic/findings.cc traffic/former_repricing.cc traffic/limits.cc
       traffic/mcp_tools.cc traffic/person_filter.cc traffic/providers.cc traffic/usage.cc peer_calls.cc
       spend/cache_misses.cc spend/months.cc spend/rates.cc spend/spike_watch.cc spend/why.cc
       access/token_uses.cc retirements/dates.cc retirements/uses.cc retirements/watch.cc
       review/list_access.cc review/list_secrets.cc review/review_access.cc
  DEPS aurora::policy_rbac aurora::policy_audit aurora::policy_backup aurora::base aurora::config aurora::crypto
       aurora::policy_kinds aurora::proto aurora::policy_store aurora::admin_usage aurora::admin_services
       aurora::verdicts
  PRIVATE_DEPS aurora::json aurora::admin_backup aurora::aws aurora::catalog aurora::log aurora::protojson aurora::schema aurora::sqlite
       aurora::signin aurora::changes_alarm aurora::changes_history aurora::changes_undo aurora::admin_recent
       aurora::people aurora::policyfile aurora::admin_causes)
