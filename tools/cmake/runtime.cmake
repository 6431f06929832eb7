# Where an executable finds the C++ runtime. That of GCC 16 is newer than the one that Debian 12 installs, so the programs
# contain it, and the tests load it from the compiler's folder. ADR 0045 has the reasons.
include_guard()

if(PROJECT_IS_TOP_LEVEL AND NOT AURORA_STATIC)
  file(REAL_PATH ${AURORA_GCC_FOLDER}/libstdc++.so shared_runtime)
  cmake_path(GET shared_runtime PARENT_PATH CMAKE_BUILD_RPATH)
endif()

# aurora_embed_runtime(PROGRAM...)   lets the programs run without the compiler's folder
function(aurora_embed_runtime)
  # A static program has everything already, and the sanitizers intercept calls of the shared library.
  if(AURORA_STATIC OR AURORA_SANITIZE)
    return()
  endif()

  # A program may replace operator new and delete, so the archive's definitions must yield.
  set(archive ${PROJECT_BINARY_DIR}/libstdc++-embedded.a)
  add_custom_command(
    OUTPUT ${archive}
    COMMAND ${CMAKE_OBJCOPY} --strip-debug --wildcard --weaken-symbol=_Zn[wa]* --weaken-symbol=_Zd[la]*
            ${AURORA_GCC_FOLDER}/libstdc++.a ${archive}
    DEPENDS ${AURORA_GCC_FOLDER}/libstdc++.a
    VERBATIM)
  add_custom_target(aurora_runtime DEPENDS ${archive})

  # Debian's libraries still load Debian's libstdc++. The program exports all of its own, so that they call that one, and
  # the process has one set of locales, streams and exceptions. libgcc.a supplies the arithmetic that Debian's libgcc_s
  # lacks; the unwinder is not part of it and stays shared.
  foreach(program IN LISTS ARGN)
    if(TARGET ${program})
      add_dependencies(${program} aurora_runtime)
      target_link_libraries(${program} PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,${archive}> ${AURORA_GCC_FOLDER}/libgcc.a)
      set_target_properties(${program} PROPERTIES BUILD_RPATH "")
    endif()
  endforeach()
endfunction()
