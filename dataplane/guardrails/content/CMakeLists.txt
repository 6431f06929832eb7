aurora_module(guardrails_content
              SOURCES call_numbers.cc edits.cc events.cc excerpt.cc files.cc indexes.cc items.cc reasoning.cc spelling.cc talk.cc texts.cc
                      transcript.cc unescaper.cc uploads.cc
              DEPS aurora::base aurora::http aurora::base_types aurora::translate_ir aurora::provider
                   aurora::http_payload aurora::http_roles aurora::http_routes aurora::translate_protocols)
