# Every third-party dependency, found in one place; all come from the distribution's packages.

# CMake also searches its own installation. One from conda has other versions of c-ares, OpenSSL and libuv there.
if(EXISTS ${CMAKE_ROOT}/../../conda-meta)
  file(REAL_PATH ${CMAKE_ROOT}/../.. conda_prefix)
  list(APPEND CMAKE_IGNORE_PREFIX_PATH ${conda_prefix})
endif()

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(SQLite3 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(absl CONFIG REQUIRED)
# Debian's Abseil includes <ciso646>, which has a #warning for C++20 and later.
target_compile_options(absl::config INTERFACE -Wno-cpp)
find_package(nlohmann_json CONFIG REQUIRED)
find_package(tomlplusplus CONFIG REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(yaml-cpp CONFIG REQUIRED)
if(AURORA_TESTS)
  find_package(Catch2 2 REQUIRED)
  file(STRINGS ${PROJECT_SOURCE_DIR}/.python-version python_wanted)
  find_package(Python3 ${python_wanted} REQUIRED COMPONENTS Interpreter)
endif()
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
find_path(XXHASH_INC xxhash.h REQUIRED)  # Only its header is used.
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
# Protobuf (module mode, before gRPC): shared/schema's row envelope and the policy messages need it in both
# processes; only the control plane and aurora-ctl link gRPC.
find_package(Protobuf REQUIRED)
if(NOT AURORA_GRPC_FREE)
  find_package(gRPC CONFIG REQUIRED)
endif()
if(AURORA_STATIC)
  include(static)
  aurora_use_archives()
  aurora_libraries_from_source()
else()
  find_package(simdjson CONFIG REQUIRED)
  pkg_check_modules(PROM REQUIRED IMPORTED_TARGET prometheus-cpp-core)
endif()

# llhttp: the distribution has the generated C code, not a library. STRICT_MODE must be set for the header
# and the C alike: without it `X: \rTransfer-Encoding:` parses as a second header (request smuggling).
find_path(LLHTTP_INC llhttp/llhttp.h PATHS /usr/share/include NO_CMAKE_FIND_ROOT_PATH REQUIRED)
find_path(LLHTTP_SRC llhttp.c PATHS /usr/share/llhttp NO_CMAKE_FIND_ROOT_PATH REQUIRED)
add_library(llhttp STATIC ${LLHTTP_SRC}/llhttp.c ${LLHTTP_SRC}/api.c ${LLHTTP_SRC}/http.c)
target_include_directories(llhttp SYSTEM PUBLIC ${LLHTTP_INC} ${LLHTTP_INC}/llhttp)
target_compile_definitions(llhttp PUBLIC LLHTTP_STRICT_MODE=1)
set_target_properties(llhttp PROPERTIES UNITY_BUILD OFF)

find_program(CCACHE ccache)
if(CCACHE)
  # base_dir and no hash_dir: a clone in another folder can use the cache too. File times are not ignored: if a header
  # is saved while a file that includes it compiles, ccache must not store the result under the new header.
  # With huge pages for its heap, a compiler takes fewer page faults.
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
      CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_PCH_EXTSUM=1
      GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216 ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
endif()
