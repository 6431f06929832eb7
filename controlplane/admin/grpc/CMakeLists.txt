if(NOT AURORA_GRPC_FREE)
  aurora_module(admin_grpc PCH messages SOURCES call_counts.cc face.cc own_socket.cc
    DEPS aurora::admin_handlers aurora::config aurora::admin_login_throttle aurora::metrics
    PRIVATE_DEPS gRPC::grpc++ aurora::key_pair aurora::log aurora::protojson aurora::uv gRPC::grpc++_reflection)
endif()
