cmake_minimum_required(VERSION 4.4)
include(${CMAKE_CURRENT_LIST_DIR}/tools/cmake/compilers.cmake)
aurora_find_compilers()
project(aurora VERSION 0.7.0 LANGUAGES C CXX ASM)
aurora_check_compiler()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # No file imports one, and a scanned file is left out of its unity build.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

option(AURORA_WERROR "Treat warnings as errors" OFF)
option(AURORA_GRPC_FREE "Build only what does not link gRPC (TSan, fuzzing)" OFF)
option(AURORA_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(AURORA_STATIC "Link the program aurora without shared libraries" OFF)
option(AURORA_QUICK_BUILD "Optimize only the modules whose speed matters (tools/cmake/compile_time.cmake)" OFF)
option(AURORA_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
if(NOT AURORA_VERSION)  # what the programs say with --version; tools/release sets it
  set(AURORA_VERSION ${PROJECT_VERSION})
endif()
set(AURORA_SANITIZE "" CACHE STRING "Sanitizers for -fsanitize=, e.g. address,undefined")

# Checks print the name of their file. Without the checkout's folder in it, every checkout gives the same program, and all
# of them share ccache's results.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${PROJECT_BINARY_DIR}/=)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/tools/cmake)
include(deps)
include(aurora_module)
include(runtime)

if(AURORA_TESTS)
  enable_testing()
  include(warnings)
endif()

add_subdirectory(proto)
add_subdirectory(shared)
add_subdirectory(controlplane)
add_subdirectory(dataplane)
add_subdirectory(tools)
aurora_link_optimized_first(aurora-dataplane aurora)
aurora_group_hot_functions(aurora-dataplane aurora)
set(programs aurora aurora-controlplane aurora-ctl aurora-dataplane demo-provider)
aurora_embed_runtime(${programs})
if(PROJECT_IS_TOP_LEVEL AND NOT AURORA_GRPC_FREE)
  add_custom_target(programs)  # what tools/up builds
  add_dependencies(programs ${programs})
endif()
if(AURORA_TESTS)
  add_subdirectory(tests)
endif()
