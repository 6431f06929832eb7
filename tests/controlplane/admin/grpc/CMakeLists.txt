if(NOT AURORA_GRPC_FREE)
  aurora_test(admin_grpc_test PCH messages
    SOURCES face_test.cc
    DEPS aurora::policy_rbac aurora::admin_grpc aurora::policy_kinds aurora::metrics gRPC::grpc++ aurora::uv
         OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
endif()
