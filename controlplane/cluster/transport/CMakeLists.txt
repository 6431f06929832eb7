# Mesh is separate because it links no gRPC and can be tested under TSan.
aurora_module(streams_mesh SOURCES mesh.cc DEPS aurora::base)
if(NOT AURORA_GRPC_FREE)
  aurora_module(cluster_transport PCH messages
    SOURCES client.cc driver.cc frame.cc grpc_log.cc introduction.cc links.cc server.cc stream.cc tls.cc
    DEPS aurora::base aurora::config aurora::crypto aurora::cluster_join_auth aurora::streams_mesh aurora::uv
    PRIVATE_DEPS aurora::key_pair aurora::log aurora::sync_grpc aurora::tls)
endif()
