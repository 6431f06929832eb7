aurora_module(translate_ir
  SOURCES adapt.cc answer.cc betas.cc block_queue.cc bounds.cc cache_marks.cc citations.cc decisions.cc fields.cc
          generated_images.cc losses.cc models.cc names.cc other_content.cc schema.cc schema_merge.cc screen.cc
          search.cc stop_reason.cc stray_results.cc system_prompt.cc text.cc thinking.cc
  DEPS absl::function_ref aurora::base aurora::base_json aurora::crypto aurora::base_memory aurora::provider aurora::http_payload
       aurora::base_scan aurora::base_types aurora::http)
