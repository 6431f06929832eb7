aurora_module(guardrails_content
              SOURCES edits.cc events.cc talk.cc texts.cc
              DEPS aurora::http aurora::base_types aurora::translate_ir aurora::provider aurora::http_routes
       aurora::translate_protocols)
