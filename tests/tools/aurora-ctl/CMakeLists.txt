if(AURORA_GRPC_FREE)
  return()
endif()
aurora_test(aurora_ctl_test PCH messages SOURCES ctl_test.cc output_test.cc typed_test.cc
  DEPS aurora::ctl aurora::proto aurora::protojson gRPC::grpc++)
