# AURORA_DASHBOARD  AUTO: builds the dashboard if Node is new enough, otherwise a page that says why there is none
#                   ON:   fails to configure without a suitable Node, and to build without the npm packages
#                   OFF:  builds only the page
set(AURORA_DASHBOARD AUTO CACHE STRING "Build the dashboard into aurora-controlplane: AUTO, ON or OFF")
set_property(CACHE AURORA_DASHBOARD PROPERTY STRINGS AUTO ON OFF)
set(node_wanted 26.0.0)

set(why_not "")
if(AURORA_DASHBOARD STREQUAL "OFF")
  set(why_not "this binary was built with AURORA_DASHBOARD=OFF")
else()
  # They are not cached, so that a later Node is found once it has been installed.
  find_program(AURORA_NODE NAMES node nodejs NO_CACHE)
  find_program(AURORA_NPM NAMES npm NO_CACHE)
  set(node_version "")
  if(AURORA_NODE)
    execute_process(COMMAND ${AURORA_NODE} --version OUTPUT_VARIABLE node_version ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
    string(REGEX REPLACE "^v" "" node_version "${node_version}")
  endif()
  if(NOT AURORA_NODE OR NOT node_version)
    set(why_not "no Node was found where it was built")
  elseif(node_version VERSION_LESS node_wanted)
    set(why_not "Node ${node_version} was found where it was built, and ${node_wanted} or later is wanted")
  elseif(NOT AURORA_NPM)
    set(why_not "no npm was found where it was built")
  endif()
  if(why_not AND AURORA_DASHBOARD STREQUAL "ON")
    message(FATAL_ERROR "AURORA_DASHBOARD=ON: ${why_not}; tools/install-deps build brings Node and npm")
  endif()
endif()
if(why_not)
  message(STATUS "Dashboard: a page that says why there is none: ${why_not}")
else()
  message(STATUS "Dashboard: with Node ${node_version}")
endif()

file(GLOB_RECURSE dashboard_sources CONFIGURE_DEPENDS src/*.ts src/*.tsx src/*.css)
list(APPEND dashboard_sources
  ${CMAKE_CURRENT_SOURCE_DIR}/index.html ${CMAKE_CURRENT_SOURCE_DIR}/package.json
  ${CMAKE_CURRENT_SOURCE_DIR}/package-lock.json ${CMAKE_CURRENT_SOURCE_DIR}/.npmrc
  ${CMAKE_CURRENT_SOURCE_DIR}/tsconfig.json ${CMAKE_CURRENT_SOURCE_DIR}/vite.config.ts)
set(blob ${CMAKE_CURRENT_BINARY_DIR}/dashboard.blob)
if(NOT why_not)  # npm looks for Node on PATH.
  cmake_path(GET AURORA_NODE PARENT_PATH node_folder)
  set(node_on_path --modify PATH=path_list_prepend:${node_folder})
endif()
add_custom_command(
  OUTPUT ${blob}
  COMMAND ${CMAKE_COMMAND} -E env "AURORA_NODE=${AURORA_NODE}" "AURORA_NPM=${AURORA_NPM}" ${node_on_path}
          AURORA_PROTOC=$<TARGET_FILE:protobuf::protoc>
          python3 ${CMAKE_CURRENT_SOURCE_DIR}/build.py --mode ${AURORA_DASHBOARD} --work ${CMAKE_CURRENT_BINARY_DIR}/work
          --out ${blob} --why-not "${why_not}"
  DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/build.py ${dashboard_sources} ${AURORA_SCHEMA_SOURCES}
  COMMENT "Dashboard"
  VERBATIM)
set_source_files_properties(embed.S PROPERTIES OBJECT_DEPENDS ${blob}
  COMPILE_DEFINITIONS "AURORA_DASHBOARD_BLOB=\"${blob}\"")
add_library(aurora_dashboard_blob STATIC embed.S)
aurora_module(dashboard SOURCES assets.cc DEPS aurora::base PRIVATE_DEPS aurora_dashboard_blob)
