aurora_module(guardrails_engine
  SOURCES body_check.cc clean_messages.cc clean_texts.cc envelope.cc event_lines.cc guard_step.cc injection.cc
       inspection.cc open_texts.cc originals.cc passage.cc patterns.cc plan.cc policy.cc prompt.cc readings.cc
       recorder.cc redactor.cc response_guard.cc restorer.cc source.cc stream_check.cc stream_filter.cc structure.cc text_pass.cc
       event_queue.cc plain_chat.cc remote_check.cc repeats.cc rest_event.cc seam.cc
       conversation.cc hiding.cc monitor_step.cc recurrences.cc scanner.cc value_search.cc withholding.cc
       found_values.cc labels.cc placeholder_reader.cc recall.cc secret_prints.cc shifts.cc unchecked.cc
  DEPS aurora::base aurora::http_headers aurora::http_payload aurora::base_types aurora::translate_ir
       aurora::guardrails_detect
       aurora::guardrails_pii aurora::guardrails_regex aurora::filter aurora::guardrails_content
       PkgConfig::RE2 aurora::http_routes aurora::translate_protocols aurora::crypto
       aurora::base_scan aurora::guardrails_remote aurora::guardrails_restored aurora::http_roles)
