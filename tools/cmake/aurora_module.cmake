# aurora_add_modules()                                          adds every folder below with a CMakeLists.txt
# aurora_module(name SOURCES a.cc ... DEPS aurora::base ...)   one CMake target per module, header-only if no SOURCES
#               PCH messages                                   it includes the admin API's messages (compile_time.cmake)
# aurora_binary(name SOURCES ... DEPS ...)                      an executable in build/<preset>/bin
# aurora_test(name SOURCES ... DEPS ... LABELS unit)            one Catch2 binary = one CTest; it takes PCH too
# aurora_fuzz(name SOURCES ... DEPS ... CORPUS dir)             libFuzzer target, run over its corpus and then 3 s; 60 s with ctest -C soak
include_guard()

if(PROJECT_IS_TOP_LEVEL)  # else the flags are the project's that uses this one
  set(CMAKE_CXX_FLAGS_DEV "-O1 -g1" CACHE STRING "" FORCE)
  set(CMAKE_C_FLAGS_DEV "-O1 -g1" CACHE STRING "" FORCE)
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1 -fno-plt -fno-omit-frame-pointer" CACHE STRING "" FORCE)
  set(CMAKE_C_FLAGS_RELEASE "-O2 -g1 -fno-plt -fno-omit-frame-pointer" CACHE STRING "" FORCE)
  set(CMAKE_CXX_FLAGS_SANITIZE "-O1 -g1 -fno-omit-frame-pointer" CACHE STRING "" FORCE)
  set(CMAKE_C_FLAGS_SANITIZE "-O1 -g1 -fno-omit-frame-pointer" CACHE STRING "" FORCE)
endif()

add_library(aurora_flags INTERFACE)
target_compile_options(aurora_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wnon-virtual-dtor -Woverloaded-virtual
  -Wimplicit-fallthrough
  "$<$<CONFIG:Dev,Sanitize>:-Werror=switch;-Werror=return-type;-Werror=unused-result>"  # never in a user's build
  # In a unity build g++ takes the names of an included .cc for names of a header, and warns.
  $<$<AND:$<CXX_COMPILER_ID:GNU>,$<BOOL:${CMAKE_UNITY_BUILD}>>:-Wno-subobject-linkage>
  $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>
  $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>  # for __COUNTER__; tools/cmake/with-clang adds it too
  $<$<BOOL:${AURORA_WERROR}>:-Werror>)
target_include_directories(aurora_flags INTERFACE ${PROJECT_SOURCE_DIR})

if(AURORA_SANITIZE)
  add_compile_options(-fsanitize=${AURORA_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${AURORA_SANITIZE})
  if(AURORA_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)
  endif()
endif()
find_program(LLD ld.lld)
if(LLD)
  add_link_options(-fuse-ld=lld)
endif()

include(compile_time)
include(core_tests)
include(units)

# A folder without a CMakeLists.txt groups the modules of one feature.
function(aurora_add_modules)
  file(GLOB lists RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS */CMakeLists.txt */*/CMakeLists.txt)
  foreach(list IN LISTS lists)
    cmake_path(GET list PARENT_PATH module)
    cmake_path(GET module PARENT_PATH group)
    if(NOT group OR NOT EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${group}/CMakeLists.txt)
      add_subdirectory(${module})
    endif()
  endforeach()
endfunction()

function(aurora_module name)
  cmake_parse_arguments(ARG "" "PCH" "SOURCES;DEPS;PRIVATE_DEPS" ${ARGN})
  aurora_level_of(${name} level)
  aurora_unit_of(${level} unit)
  if(ARG_SOURCES AND unit)
    if(NOT TARGET aurora_${unit})
      add_library(aurora_${unit} STATIC)
      set_target_properties(aurora_${unit} PROPERTIES JOB_POOL_COMPILE aurora_units)
      aurora_tune_module(${unit} ${level} "${AURORA_PCH_OF_${unit}}")
    endif()
    target_sources(aurora_${unit} PRIVATE ${ARG_SOURCES})
    target_link_libraries(aurora_${unit} PRIVATE aurora_flags ${ARG_DEPS} ${ARG_PRIVATE_DEPS})
    add_library(aurora_${name} INTERFACE)
    target_link_libraries(aurora_${name} INTERFACE aurora_${unit} ${ARG_DEPS})
  elseif(ARG_SOURCES)
    add_library(aurora_${name} STATIC ${ARG_SOURCES})
    target_include_directories(aurora_${name} PUBLIC ${PROJECT_SOURCE_DIR})
    target_compile_features(aurora_${name} PUBLIC cxx_std_23)  # for projects that use a library of this one
    target_link_libraries(aurora_${name} PUBLIC ${ARG_DEPS} PRIVATE aurora_flags ${ARG_PRIVATE_DEPS})
    aurora_tune_module(${name} ${level} "${ARG_PCH}")
  else()
    add_library(aurora_${name} INTERFACE)
    target_include_directories(aurora_${name} INTERFACE ${PROJECT_SOURCE_DIR})
    target_compile_features(aurora_${name} INTERFACE cxx_std_23)
    target_link_libraries(aurora_${name} INTERFACE ${ARG_DEPS})
  endif()
  add_library(aurora::${name} ALIAS aurora_${name})
  set_property(GLOBAL APPEND PROPERTY AURORA_MODULES aurora_${name})
endfunction()

# Sets `out` to the target that compiles the sources of a module, which is its unit if it has one.
function(aurora_compiled_by name out)
  aurora_level_of(${name} level)
  aurora_unit_of(${level} unit)
  if(unit)
    set(${out} aurora_${unit} PARENT_SCOPE)
  else()
    set(${out} aurora_${name} PARENT_SCOPE)
  endif()
endfunction()

function(aurora_binary name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE aurora_flags ${ARG_DEPS})
endfunction()

function(aurora_test name)
  cmake_parse_arguments(ARG "" "COST;PCH" "SOURCES;DEPS;LABELS" ${ARGN})
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE aurora_flags ${ARG_DEPS} Catch2::Catch2WithMain)
  aurora_tune_test(${name} "${ARG_PCH}")
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  aurora_is_core_test(${name} core)
  if(core)
    list(APPEND ARG_LABELS core)
    add_dependencies(core_tests ${name})
  endif()
  if(AURORA_SANITIZE AND name IN_LIST AURORA_PARSER_TESTS)
    list(APPEND ARG_LABELS parsers)
    add_dependencies(parser_tests ${name})
  endif()
  if(NOT ARG_COST)
    set(ARG_COST 0)  # its approximate duration in seconds, so that CTest starts long tests first
  endif()

  # The cases tagged [long] are a CTest of their own, which tools/test leaves to --all. The preset fuzz omits them:
  # unoptimized and with coverage counters they would take minutes.
  # Catch runs hidden cases under any filter that does not exclude them.
  aurora_has_long_cases(has_long ${ARG_SOURCES})
  if(has_long AND NOT AURORA_SANITIZE)
    add_test(NAME ${name}_long COMMAND ${name} [long]~[.] WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${name}_long PROPERTIES LABELS long COST ${ARG_COST})
  endif()
  if(AURORA_FUZZ OR (has_long AND NOT AURORA_SANITIZE))
    set(filter ~[long]~[.])
  endif()
  add_test(NAME ${name} COMMAND ${name} ${filter} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}" COST ${ARG_COST})
endfunction()

function(aurora_has_long_cases out)
  set(${out} OFF PARENT_SCOPE)
  foreach(file IN LISTS ARGN)
    file(STRINGS ${file} marks REGEX "\\[long\\]")
    if(marks)
      set(${out} ON PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

# aurora_sample_seeds(PROGRAM ARGUMENT...)   a short run of a simulator whose test of many seeds is tagged [long]
function(aurora_sample_seeds program)
  add_test(NAME ${program}-sample COMMAND ${program} ${ARGN} --seed 1000001 WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${program}-sample PROPERTIES LABELS unit)
endfunction()

function(aurora_fuzz name)
  if(NOT AURORA_FUZZ)
    return()
  endif()
  cmake_parse_arguments(ARG "" "CORPUS" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE aurora_flags ${ARG_DEPS})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  aurora_precompile(${name} fuzzers FLAGS -O0 -fPIC)
  if(NOT TARGET fuzzers)
    add_custom_target(fuzzers)
  endif()
  add_dependencies(fuzzers ${name})
  add_dependencies(core_tests ${name})
  add_dependencies(parser_tests ${name})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/fuzz)
  # New inputs go to the build tree; the committed corpus is read only.
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/fuzz/${name}.corpus)
  set(arguments -timeout=30 -rss_limit_mb=2048 -print_final_stats=1 ${PROJECT_BINARY_DIR}/fuzz/${name}.corpus
                ${ARG_CORPUS})
  # It tries no new input, so that its result depends on the commit alone.
  add_test(NAME ${name}_corpus COMMAND ${name} -runs=0 -rss_limit_mb=2048 ${ARG_CORPUS})
  set_tests_properties(${name}_corpus PROPERTIES LABELS parsers)
  add_test(NAME ${name} COMMAND ${name} -max_total_time=3 ${arguments})
  set_tests_properties(${name} PROPERTIES LABELS "fuzz;core")
  add_test(NAME ${name}_long CONFIGURATIONS soak COMMAND ${name} -max_total_time=60 ${arguments})
  set_tests_properties(${name}_long PROPERTIES LABELS long)
endfunction()
