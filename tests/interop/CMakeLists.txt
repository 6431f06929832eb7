# Ours beside genuine memberlist nodes. Needs Go; skipped (77) with a loud word where neither library can be built.
aurora_binary(gossip-peer SOURCES gossip_peer.cc
  DEPS aurora::gossip_driver nlohmann_json::nlohmann_json Threads::Threads)
set_target_properties(gossip-peer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
add_test(NAME interop_memberlist
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/test_interop.py
          --ours $<TARGET_FILE:gossip-peer> --work ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(interop_memberlist PROPERTIES LABELS interop COST 80 SKIP_RETURN_CODE 77)

aurora_binary(websocket-echo SOURCES websocket_echo.cc DEPS aurora::websocket_codec)
set_target_properties(websocket-echo PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
aurora_tune_test_program(gossip-peer)
aurora_tune_test_program(websocket-echo)
