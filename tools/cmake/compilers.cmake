# Which compilers build Aurora: GCC 16, or clang 22 with the standard library of GCC 16. An older one is rejected while
# CMake configures, because it would fail minutes later with errors that do not name the cause.
include_guard()

# Call this before project(). It prefers the tools that tools/install-deps has put into the user's cache, so that a build
# that is not started by a script, such as that of pip, finds them too.
macro(aurora_find_compilers)
  if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    execute_process(COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tools/toolchain path
                    OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
    set(ENV{PATH} "${path}")
  endif()
endmacro()

function(aurora_reject_compiler found wanted)
  message(FATAL_ERROR "Aurora needs ${wanted} or later, but found ${found}. Run tools/install-deps build, which installs "
                      "it in your cache, or name one in the variable CXX. Then delete ${CMAKE_BINARY_DIR}, which "
                      "remembers the compiler.")
endfunction()

# Call this after project(). It sets AURORA_GCC_FOLDER to the installation folder of the GCC whose standard library is
# used.
function(aurora_check_compiler)
  set(found "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION} (${CMAKE_CXX_COMPILER})")
  set(gcc ${CMAKE_CXX_COMPILER})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
      aurora_reject_compiler("${found}" "GCC 16, or clang 22")
    endif()
    set(gcc g++)
  endif()

  set(wanted 16)
  if(CMAKE_CROSSCOMPILING)
    set(wanted 15)  # conda-forge has no later cross compiler
  endif()
  execute_process(COMMAND ${gcc} -dumpfullversion OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT version VERSION_GREATER_EQUAL wanted)
    aurora_reject_compiler("GCC ${version} (${gcc})" "GCC ${wanted}")
  endif()

  execute_process(COMMAND ${gcc} -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${libgcc} libgcc)
  cmake_path(GET libgcc PARENT_PATH folder)
  set(AURORA_GCC_FOLDER ${folder} PARENT_SCOPE)

  # Left alone, clang takes the standard library of the distribution's GCC.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND PROJECT_IS_TOP_LEVEL)
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:--gcc-install-dir=${folder}>)
    add_link_options(--gcc-install-dir=${folder})
  endif()
endfunction()
