# The tests that every tools/test runs under a sanitizer: label `core`, target `core_tests`. tools/test --soak runs all
# tests under each sanitizer, so a test that is not selected here still runs there.
include_guard()

# ASan and UBSan: the code that reads bytes from clients, providers and peers, and the pure cores.
set(AURORA_ASAN_CORE_FOLDERS
    "^tests/(shared|dataplane|controlplane/(gossip/(wire|swim)|cluster/election|policy/(kinds|replication)))(/|$)")
set(AURORA_ASAN_SLOW_TESTS gossipwire_bounds_test server_swap_test snapshot_test)
# Core tests that also run in the release build, because they check what the optimizer makes of vector code.
set(AURORA_OPTIMIZER_TESTS llm_test scan_test)
# TSan: the modules that hand data from one thread to another.
set(AURORA_TSAN_CORE_TESTS backup_test log_test metering_test otlp_test quota_test rolepage_test services_test uv_test)

if(AURORA_SANITIZE AND AURORA_TESTS)
  add_custom_target(core_tests)
endif()

function(aurora_is_core_test name out)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(core OFF)
  if(AURORA_SANITIZE STREQUAL "thread")
    if(name IN_LIST AURORA_TSAN_CORE_TESTS)
      set(core ON)
    endif()
  elseif(AURORA_SANITIZE AND folder MATCHES "${AURORA_ASAN_CORE_FOLDERS}" AND NOT name IN_LIST AURORA_ASAN_SLOW_TESTS)
    set(core ON)
  endif()
  set(${out} ${core} PARENT_SCOPE)
endfunction()

# Whether a core test checks more in the release build than under ASan, where it omits its cases tagged [long] and may
# reduce its sizes or bounds. The other core tests get the label `replaces_release`, and tools/test compiles them once.
function(aurora_needs_release name out)
  get_target_property(sources ${name} SOURCES)
  file(GLOB headers *.h)
  set(${out} OFF PARENT_SCOPE)
  foreach(file IN LISTS sources headers)
    file(STRINGS ${file} marks REGEX "\\[long\\]|kSanitized|SANITIZE")
    if(marks OR name IN_LIST AURORA_OPTIMIZER_TESTS)
      set(${out} ON PARENT_SCOPE)
    endif()
  endforeach()
endfunction()
