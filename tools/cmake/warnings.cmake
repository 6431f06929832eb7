# A warning fails a test, not the build: tools/up and tools/test share their objects, and another compiler's warnings
# must not stop a user. Include this after the other compiler launchers are set.
include_guard()

list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_LIST_DIR}/record-warnings)
