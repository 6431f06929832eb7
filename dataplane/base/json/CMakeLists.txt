aurora_module(base_json SOURCES json.cc json_edits.cc json_writer.cc
              DEPS absl::function_ref aurora::base aurora::base_memory aurora::base_scan)
