# What keeps the build short: which modules are optimized, and which headers are precompiled. ADR 0015 has the reasons.
include_guard()

# With AURORA_QUICK_BUILD or a sanitizer these modules get AURORA_LIGHT_FLAGS. None of them runs on the request path or
# takes much of a simulator's time. A module that is in neither list is fully optimized.
set(AURORA_LIGHT_MODULES
    admin_audit_copies admin_budgets admin_services admin_usage_copies changes_copies changes_watch peers service
    cluster_sim_world services_sim_world changes_history changes_undo plan_driver cluster_enrollment cluster_ca_service cluster_ca_keeper
    admin_backup channel client_commands client_loopback client_settings kube_secrets fields startup_policy yaml
    admin_grpc admin_handlers admin_login_throttle admin_oidc admin_playground admin_rest admin_usage catalog
    cluster_failover cluster_join_auth cluster_node cluster_node_db cluster_policy_sync cluster_transport
    config controlplane ctl dashboard dataplane demo gossip_driver guardrails_config httpclient idprovider key_pair launcher
    limits_config limits_relay litellm main_parts objects_driver policy_audit policy_backup policy_objects policy_rbac
    policyfile process protojson proxy_explain server_harness snapshot_cloud_auth streams_mesh sync_parts webhooks_queue
    webhooks_sender routing_pacing routing_reach routing_reach_driver signin_driver signin_oauth proxy_self_service
    guardrails_restored_driver objects_polling objects_rows gossip_throttle rolepage_file server_role streams_grpc
    bucket_archive bucket_driver bucket_log_archive bucket_sources cluster_installation s3 waiting_room verdicts
    streams_queue cluster_members cluster_members_parts cluster_report cluster_report_parts cluster_traffic_driver)

# With AURORA_QUICK_BUILD these get -O1. They loop over all rows of a policy or run in a simulator, but not for a request.
set(AURORA_MEDIUM_MODULES
    admin_sums capacity_sim_world cluster_election cluster_hubs cluster_roster connection_sim_world election_sim_world
    gossip_swim gossip_wire httpd json membership_sim_world policy_kinds policy_replication policy_store
    day_sim_world quota_sim_world replication_sim_world snapshot_builder sync_codec changes_alarm plan_replay
    cluster_regions cluster_stand_in cluster_traffic cluster_outage plan_access plan_outage faults)

# With AURORA_QUICK_BUILD and a sanitizer only these are optimized: their tests loop over megabytes or over thousands of
# histories. For all others, optimizing sanitized code takes longer than running their tests.
set(AURORA_OPTIMIZED_WHEN_SANITIZED guardrails_detect
    base_scan cluster_election cluster_hubs election_sim_world gossip_swim guardrails_pii guardrails_regex http
    http_payload limits_ledger membership_sim_world policy_replication policy_store quota_sim_world replication_sim_world)

if(AURORA_SANITIZE)
  set(AURORA_LIGHT_FLAGS -O0)
elseif(AURORA_QUICK_BUILD)
  set(AURORA_LIGHT_FLAGS -Og -g0)  # g++ compiles -Og as fast as -O0
  set(AURORA_OPTIMIZED_FLAGS -g0)  # line tables cost a tenth of the time; the presets dev and static have them
endif()

# No module throws, but each call that might throw gets code for unwinding, which is slow to compile. Only
# these light modules need it, for the errors of CLI11 and yaml-cpp.
set(AURORA_MODULES_THAT_CATCH ctl demo launcher process yaml)
if(AURORA_QUICK_BUILD)
  list(APPEND AURORA_LIGHT_FLAGS -fno-exceptions)
  list(APPEND AURORA_OPTIMIZED_FLAGS -fno-exceptions)
endif()

# For tools/cmake/hot_functions.txt, and so that position-independent code may inline the functions of its own unit.
if(NOT AURORA_SANITIZE)
  set(AURORA_LAYOUT_FLAGS -ffunction-sections -fno-semantic-interposition)
  # A request runs most of its code once, from cold caches, so padding and jump stubs cost more than they save.
  list(APPEND AURORA_LAYOUT_FLAGS -fno-plt -falign-functions=1 $<$<CXX_COMPILER_ID:GNU>:-falign-jumps=1>)
endif()

list(APPEND AURORA_OPTIMIZED_FLAGS ${AURORA_LAYOUT_FLAGS})
set(AURORA_MEDIUM_FLAGS -O1 ${AURORA_OPTIMIZED_FLAGS})

# g++ otherwise collects its garbage from 128 MiB on, which nearly every unit reaches. The code is the same. With more than
# 6 GiB of memory for each core, only the largest units need a collection.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR mib_per_core "${memory_mib} / ${cores}")
if(mib_per_core GREATER 6144)
  set(heap_kib 1572864)
else()
  set(heap_kib 524288)
endif()
target_compile_options(aurora_flags INTERFACE
  $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=${heap_kib} -Wno-error=invalid-pch>)
# Some dependencies add it, and a precompiled header fits only units that agree on it.
target_compile_options(aurora_flags INTERFACE -pthread)

set(AURORA_STANDARD_HEADERS
    <algorithm> <array> <atomic> <charconv> <chrono> <deque> <functional> <map> <memory> <mutex> <optional> <set> <span>
    <string> <thread> <vector> <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
    <absl/functional/any_invocable.h> <absl/status/statusor.h> <absl/strings/str_cat.h>)
set(AURORA_MESSAGE_HEADERS <nlohmann/json.hpp> <aurora/v1/admin.pb.h> <aurora/v1/sync.pb.h>)

# aurora_precompile(TARGET NAME FLAGS ... HEADERS ... DEPS ...)   compiles TARGET with FLAGS and with the precompiled
# header NAME, which the first call defines. Plain clang does without: that build finds the includes that they hide.
function(aurora_precompile target name)
  cmake_parse_arguments(ARG "" "" "FLAGS;HEADERS;DEPS" ${ARGN})
  target_compile_options(${target} PRIVATE ${ARG_FLAGS})
  if(NOT PROJECT_IS_TOP_LEVEL OR NOT (CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR AURORA_SANITIZE))
    return()
  endif()
  set(pch aurora_pch_${name})
  if(NOT TARGET ${pch})
    set(empty ${PROJECT_BINARY_DIR}/${pch}.cc)
    file(CONFIGURE OUTPUT ${empty} CONTENT "// CMake makes a precompiled header only for a target with a source.\n")
    add_library(${pch} OBJECT EXCLUDE_FROM_ALL ${empty})
    target_link_libraries(${pch} PRIVATE aurora_flags absl::statusor ${ARG_DEPS})
    target_precompile_headers(${pch} PRIVATE ${AURORA_STANDARD_HEADERS} ${ARG_HEADERS})
    # With a time stamp in it, ccache could not reuse the header.
    target_compile_options(${pch} PRIVATE ${ARG_FLAGS} "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
    set_target_properties(${pch} PROPERTIES
      CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/compile-pch;${CMAKE_CXX_COMPILER_LAUNCHER}")
  endif()
  target_precompile_headers(${target} REUSE_FROM ${pch})
endfunction()

# Sets `out` to how much a module is optimized: "light", "medium" or "optimized". A light module that needs exceptions
# is "catching".
function(aurora_level_of name out)
  if(AURORA_QUICK_BUILD AND name IN_LIST AURORA_MODULES_THAT_CATCH)
    set(${out} catching PARENT_SCOPE)
  elseif(AURORA_QUICK_BUILD AND NOT AURORA_SANITIZE AND name IN_LIST AURORA_MEDIUM_MODULES)
    set(${out} medium PARENT_SCOPE)
  elseif(name IN_LIST AURORA_LIGHT_MODULES)
    set(${out} light PARENT_SCOPE)
  elseif(AURORA_SANITIZE AND AURORA_QUICK_BUILD AND NOT name IN_LIST AURORA_OPTIMIZED_WHEN_SANITIZED)
    set(${out} light PARENT_SCOPE)
  else()
    set(${out} optimized PARENT_SCOPE)
  endif()
endfunction()

function(aurora_tune_module name level headers)
  if(level STREQUAL "catching")
    target_compile_options(aurora_${name} PRIVATE ${AURORA_LIGHT_FLAGS} -fexceptions)
  elseif(level STREQUAL "medium")
    aurora_precompile(aurora_${name} medium FLAGS ${AURORA_MEDIUM_FLAGS})
  elseif(level STREQUAL "optimized")
    aurora_precompile(aurora_${name} optimized FLAGS ${AURORA_OPTIMIZED_FLAGS})
    file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
    if(folder MATCHES "^(dataplane|shared)/")
      set_property(GLOBAL APPEND PROPERTY AURORA_REQUEST_PATH_OBJECTS $<TARGET_OBJECTS:aurora_${name}>)
    endif()
  elseif(headers STREQUAL "messages")
    aurora_precompile(aurora_${name} messages FLAGS ${AURORA_LIGHT_FLAGS} HEADERS ${AURORA_MESSAGE_HEADERS}
                      DEPS aurora::proto nlohmann_json::nlohmann_json)
  else()
    aurora_precompile(aurora_${name} light FLAGS ${AURORA_LIGHT_FLAGS})
  endif()
endfunction()

# Without optimization clang is the faster compiler, and its objects link with those of g++.
function(aurora_prefer_clang)
  find_program(CLANGXX clang++-22)
  if(NOT (CLANGXX AND AURORA_QUICK_BUILD AND PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU"))
    return()
  endif()
  foreach(target IN LISTS ARGN)
    get_target_property(launcher ${target} CXX_COMPILER_LAUNCHER)
    if(NOT CLANGXX IN_LIST launcher)
      set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER
                   ${PROJECT_SOURCE_DIR}/tools/cmake/with-clang ${CMAKE_CXX_COMPILER} ${CLANGXX} ${AURORA_GCC_FOLDER}
                   ${launcher})
    endif()
  endforeach()
endfunction()

# Optimizing Catch's macros takes minutes, and only the modules need it.
function(aurora_tune_test name headers)
  set(flags -O0 -fPIC)  # a precompiled header fits only code that is position-independent in the same way
  if(AURORA_FUZZ)
    list(APPEND flags -fno-sanitize=fuzzer-no-link)
  elseif(AURORA_QUICK_BUILD AND NOT AURORA_SANITIZE)
    list(APPEND flags -g0)
  endif()
  if(AURORA_QUICK_BUILD)  # no try block for each assertion, and no function for each std::move
    list(APPEND flags -DCATCH_CONFIG_FAST_COMPILE $<$<CXX_COMPILER_ID:GNU>:-ffold-simple-inlines>)
  endif()
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  set(common <filesystem> <fstream> <catch2/catch.hpp>)
  if(headers STREQUAL "messages" AND AURORA_QUICK_BUILD AND NOT AURORA_SANITIZE)
    target_link_libraries(${name} PRIVATE aurora::proto)
    aurora_precompile(${name} message_tests FLAGS ${flags} HEADERS ${common} <future> ${AURORA_MESSAGE_HEADERS}
                      DEPS aurora::proto nlohmann_json::nlohmann_json)
  else()
    aurora_precompile(${name} tests FLAGS ${flags} HEADERS ${common})
  endif()
  get_target_property(pch ${name} PRECOMPILE_HEADERS_REUSE_FROM)
  aurora_prefer_clang(${name} ${pch})
endfunction()

# For a small source beside the tests, such as the main function of a simulator. It comes first for the linker, so its
# copies of templates must be as fast as those of the simulated modules.
function(aurora_tune_test_program name)
  if(AURORA_QUICK_BUILD AND NOT AURORA_SANITIZE)
    set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
    aurora_precompile(${name} medium FLAGS -fPIC ${AURORA_MEDIUM_FLAGS})
  endif()
endfunction()

# Of the copies of a template or an inline function, the linker keeps the first. In these programs that must be the
# optimized one, or the request path would call the copy of a light module.
function(aurora_link_optimized_first)
  get_property(objects GLOBAL PROPERTY AURORA_REQUEST_PATH_OBJECTS)
  foreach(program IN LISTS ARGN)
    if(AURORA_QUICK_BUILD AND TARGET ${program})
      target_sources(${program} PRIVATE ${objects})
    endif()
  endforeach()
endfunction()

# Places the functions that run for every event of a stream and for every request side by side (ADR 0025).
function(aurora_group_hot_functions)
  set(order ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/hot_functions.txt)
  foreach(program IN LISTS ARGN)
    if(LLD AND TARGET ${program})
      target_link_options(${program} PRIVATE LINKER:--symbol-ordering-file=${order} LINKER:--no-warn-symbol-ordering)
      set_property(TARGET ${program} APPEND PROPERTY LINK_DEPENDS ${order})
    endif()
  endforeach()
endfunction()
