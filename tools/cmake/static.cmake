# AURORA_STATIC: the program `aurora` without any shared library, so that it runs on every Linux of its architecture.
# tools/build static aurora makes it. Every shared library that deps.cmake found is replaced by its archive. Needs lld,
# which accepts archives in any order.
include_guard()

# aurora_archive(OUT PATH)   the archive beside a shared library; PATH itself if it is no shared library
function(aurora_archive out path)
  if(path MATCHES "^/.*/lib([^/]+)\\.so[0-9.]*$")
    set(name ${CMAKE_MATCH_1})
    get_filename_component(folder ${path} DIRECTORY)
    foreach(archive ${folder}/lib${name}.a ${folder}/lib${name}_a.a)
      if(EXISTS ${archive})
        set(${out} ${archive} PARENT_SCOPE)
        return()
      endif()
    endforeach()
    message(WARNING "AURORA_STATIC: no archive beside ${path}")
  endif()
  set(${out} ${path} PARENT_SCOPE)
endfunction()

# Replaces the libraries of all imported targets of this folder.
function(aurora_use_archives)
  get_property(targets DIRECTORY PROPERTY IMPORTED_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    if(type STREQUAL "EXECUTABLE")
      continue()
    endif()
    foreach(property IMPORTED_LOCATION IMPORTED_LOCATION_NONE IMPORTED_LOCATION_RELEASE IMPORTED_LOCATION_NOCONFIG
                     IMPORTED_LOCATION_RELWITHDEBINFO)
      get_target_property(path ${target} ${property})
      if(path)
        aurora_archive(path ${path})
        set_target_properties(${target} PROPERTIES ${property} ${path})
      endif()
    endforeach()
    get_target_property(libraries ${target} INTERFACE_LINK_LIBRARIES)
    if(libraries)
      set(replaced)
      foreach(library IN LISTS libraries)
        aurora_archive(library "${library}")
        list(APPEND replaced "${library}")
      endforeach()
      set_target_properties(${target} PROPERTIES INTERFACE_LINK_LIBRARIES "${replaced}")
    endif()
  endforeach()
endfunction()

# Debian has no archives of these two libraries. They are compiled from its source packages.
function(aurora_libraries_from_source)
  set(home ${PROJECT_BINARY_DIR}/source-packages)
  execute_process(COMMAND ${PROJECT_SOURCE_DIR}/tools/source-packages ${home} libsimdjson-dev prometheus-cpp-dev
                  RESULT_VARIABLE failed)
  if(failed)
    message(FATAL_ERROR "AURORA_STATIC: tools/source-packages could not fetch what is compiled from source")
  endif()
  add_library(aurora_simdjson STATIC ${home}/libsimdjson-dev/singleheader/simdjson.cpp)
  target_include_directories(aurora_simdjson SYSTEM PUBLIC ${home}/libsimdjson-dev/singleheader)
  target_compile_options(aurora_simdjson PRIVATE -w)  # It is older than C++23, and not ours to change.
  add_library(simdjson::simdjson ALIAS aurora_simdjson)
  set(core ${home}/prometheus-cpp-dev/core)
  file(GLOB_RECURSE sources ${core}/src/*.cc)
  add_library(aurora_prometheus STATIC ${sources})
  # The export header is generated; the distribution's package has it.
  target_include_directories(aurora_prometheus SYSTEM PUBLIC ${core}/include PRIVATE ${core}/src)
  add_library(PkgConfig::PROM ALIAS aurora_prometheus)
endfunction()

# aurora_link_threads(TARGET)   A libstdc++ that was built for an older glibc, as conda-forge's is, refers to these functions
# weakly. The linker would leave out those that nothing else uses, and the program would call address 0.
function(aurora_link_threads target)
  target_link_options(${target} PRIVATE LINKER:--undefined-glob=pthread_*,--undefined=__pthread_key_create,--undefined=sched_yield)
endfunction()

# aurora_glibc_first(TARGET)   links glibc before everything else. On 64-bit Arm its objects reach only the first 32 KiB
# of the table of addresses (GOT), which is in the order of the objects. A program that breaks this ends at its start.
function(aurora_glibc_first target)
  if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    return()
  endif()
  set(libc ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/libc.a)
  set(copy ${PROJECT_BINARY_DIR}/libc-first.a)
  file(COPY_FILE ${libc} ${copy})
  execute_process(COMMAND ${CMAKE_AR} d ${copy} dso_handle.o COMMAND_ERROR_IS_FATAL ANY)  # the compiler's own one counts
  target_link_options(${target} PRIVATE -Wl,--whole-archive,${copy},--no-whole-archive)
endfunction()
