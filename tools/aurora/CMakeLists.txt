if(AURORA_GRPC_FREE)
  return()
endif()
aurora_module(launcher
              SOURCES child.cc first_key.cc free_ports.cc machine.cc run.cc secret_file.cc settings.cc supervisor.cc
                      cluster/join.cc cluster/service.cc cluster/setup.cc ready.cc reload.cc
                      init.cc starter_file.cc
              DEPS aurora::base aurora::cluster_installation aurora::config aurora::rolepage aurora::uv
              PRIVATE_DEPS aurora::channel aurora::crypto aurora::ctl CLI11::CLI11 aurora::json aurora::cluster_node_db
                           aurora::cluster_ca_keeper aurora::gossip_driver aurora::httpclient aurora::policy_store aurora::tls)
aurora_binary(aurora SOURCES main.cc ${PROJECT_SOURCE_DIR}/dataplane/main/large_allocations.cc
              DEPS aurora::launcher aurora::client_commands aurora::controlplane aurora::ctl aurora::dataplane aurora::demo)
target_compile_definitions(aurora PRIVATE AURORA_VERSION="${AURORA_VERSION}")
# tools/release reads here which libraries are in the program. A linker writes only one such file, and Ninja would delete
# the one that CMake asks for.
if(LLD)
  set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)
  target_link_options(aurora PRIVATE -Wl,--dependency-file=$<TARGET_FILE:aurora>.d)
endif()
if(AURORA_STATIC)
  target_compile_definitions(aurora_launcher PRIVATE AURORA_STATIC)
  aurora_glibc_first(aurora)
  aurora_link_threads(aurora)
  target_link_options(aurora PRIVATE -static-pie -Wl,--gc-sections -Wl,--icf=safe -Wl,--build-id=none)
endif()

# cmake --install BUILD --prefix DIR: the program, and links by which it is one of its parts.
if(SKBUILD)  # a wheel has a folder for programs, and no links
  install(TARGETS aurora RUNTIME DESTINATION ${SKBUILD_SCRIPTS_DIR})
  install(PROGRAMS ${PROJECT_SOURCE_DIR}/tools/packages/aurora-ctl DESTINATION ${SKBUILD_SCRIPTS_DIR})
elseif(PROJECT_IS_TOP_LEVEL)
  include(GNUInstallDirs)
  install(TARGETS aurora RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(CODE "set(bin \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}\")
foreach(part controlplane ctl dataplane)
  file(CREATE_LINK aurora \${bin}/aurora-\${part} SYMBOLIC)
endforeach()")
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR})
endif()
