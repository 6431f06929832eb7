aurora_module(admin_usage PCH messages
  SOURCES block_reads.cc blocks.cc data_plane.cc feed.cc merge.cc own_sums.cc summary.cc hourly_totals.cc traffic_events.cc
          findings.cc usage_group.cc usage_log.cc usage_queries.cc weeks.cc worker.cc
          gone_rows.cc log_report.cc index/indexer.cc index/log_search.cc index/postings.cc index/segments.cc
          former_logs.cc provider_problems.cc ranking.cc recent_traffic.cc repriced_blocks.cc turns.cc found_secrets.cc
  DEPS aurora::base aurora::config aurora::proto aurora::sqlite aurora::policy_store aurora::admin_sums
       aurora::schema
  PRIVATE_DEPS aurora::channel aurora::erasure aurora::log aurora::protojson)
