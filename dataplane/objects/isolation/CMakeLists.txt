aurora_module(objects_isolation
  SOURCES collections.cc item_references.cc list_filter.cc new_ids.cc object_access.cc prefilter.cc recheck_filter.cc
          record_filter.cc references.cc seal_filter.cc sealed_id.cc tenant.cc unknown_filter.cc upload_ticket.cc
  DEPS aurora::base_scan
       aurora::crypto aurora::filter aurora::http aurora::http_roles aurora::objects_billing aurora::objects_registry
       aurora::routing_auth aurora::routing_router aurora::base_json aurora::translate_openai aurora::signin
       aurora::http_operations aurora::provider
  PRIVATE_DEPS aurora::base_scan
       absl::time)
