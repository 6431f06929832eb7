# What tools/bench runs beside the product: raw libuv on purpose, so that the floor owes nothing to our own wrappers.
if(NOT AURORA_SANITIZE)
  foreach(name mock_upstream floor_proxy sse_load)
    aurora_binary(${name} SOURCES ${name}.cc DEPS PkgConfig::UV)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bench)
  endforeach()
  add_library(loop_hold MODULE loop_hold.cc)
  set_target_properties(loop_hold PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bench)
endif()

if(NOT AURORA_SANITIZE)
  aurora_binary(translation_cost SOURCES translation_cost.cc DEPS aurora::translate_translator)
  aurora_binary(validation_cost SOURCES validation_cost.cc DEPS aurora::http_payload simdjson::simdjson)
  aurora_binary(find_spans SOURCES find_spans.cc DEPS aurora::guardrails_detect)
  aurora_binary(fill_bucket SOURCES fill_bucket.cc DEPS aurora::bucket_log_archive aurora::s3)
  aurora_binary(fill_log SOURCES fill_log.cc DEPS aurora::schema)
  set_target_properties(fill_bucket fill_log find_spans translation_cost validation_cost
                        PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bench)
endif()

if(NOT AURORA_SANITIZE AND NOT AURORA_GRPC_FREE)
  foreach(gate instructions patterns syscalls translation turn)
    add_test(NAME gate_${gate} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/gates.py
             --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${gate})
    set_tests_properties(gate_${gate} PROPERTIES LABELS bench SKIP_RETURN_CODE 77 RUN_SERIAL ON)
  endforeach()
  add_test(NAME gate_hot_functions COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/hot_functions.py
           --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} check)
  set_tests_properties(gate_hot_functions PROPERTIES LABELS bench)
endif()
