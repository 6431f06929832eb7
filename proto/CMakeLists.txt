# aurora::proto       messages only (both processes, no gRPC)
# aurora::sync_grpc   the stub of the service between nodes (control plane)
# aurora::proto_grpc  all service stubs (other projects); it takes minutes, so it is built only on demand
add_compile_options(${AURORA_LIGHT_FLAGS})
set(GEN ${CMAKE_CURRENT_BINARY_DIR})
set(protos row sync limits kept sums forwarded objects hubs webhooks backup capacity budgets sessions local
           changes failures plan replay reach regions restored revocations enrollment bucket log_archive spend verdict
           access erasure)
# These have or import the options of policy fields, which generate.py turns into the table of shared/fields.
set(sources ${GEN}/aurora/v1/policy.pb.cc ${GEN}/aurora/v1/admin.pb.cc ${GEN}/aurora/v1/rest.pb.cc)
set(schema_sources generate.py descriptors.py policy_schema.py response_types.py aurora/v1/options.proto
                   aurora/v1/policy.proto aurora/v1/admin.proto aurora/v1/plan.proto aurora/v1/rest.proto
                   aurora/v1/verdict.proto aurora/v1/erasure.proto aurora/v1/access.proto)
list(TRANSFORM schema_sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set(AURORA_SCHEMA_SOURCES ${schema_sources} PARENT_SCOPE)
add_custom_command(
  OUTPUT ${sources} ${GEN}/aurora/v1/policy.pb.h ${GEN}/aurora/v1/admin.pb.h ${GEN}/aurora/v1/rest.pb.h
         ${GEN}/aurora/v1/fields.inc
  COMMAND ${CMAKE_COMMAND} -E env AURORA_PROTOC=$<TARGET_FILE:protobuf::protoc>
          python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/generate.py cpp ${GEN}/aurora/v1
  DEPENDS ${schema_sources})
foreach(name ${protos})
  add_custom_command(
    OUTPUT ${GEN}/aurora/v1/${name}.pb.cc ${GEN}/aurora/v1/${name}.pb.h
    COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${GEN} aurora/v1/${name}.proto
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/aurora/v1/${name}.proto)
  list(APPEND sources ${GEN}/aurora/v1/${name}.pb.cc)
endforeach()
add_library(aurora_proto STATIC ${sources})
target_include_directories(aurora_proto SYSTEM PUBLIC ${GEN})
target_link_libraries(aurora_proto PUBLIC protobuf::libprotobuf)
add_library(aurora::proto ALIAS aurora_proto)
# Small files compile together, in two units, so that the data plane links only the messages that it uses.
set_target_properties(aurora_proto PROPERTIES UNITY_BUILD_MODE GROUP)
foreach(name limits objects capacity budgets sessions local failures plan replay reach restored revocations spend verdict
             access erasure)
  set_source_files_properties(${GEN}/aurora/v1/${name}.pb.cc PROPERTIES UNITY_GROUP both_processes)
endforeach()
foreach(name sync kept sums forwarded hubs webhooks backup changes bucket log_archive enrollment regions rest)
  set_source_files_properties(${GEN}/aurora/v1/${name}.pb.cc PROPERTIES UNITY_GROUP control_plane)
endforeach()
if(AURORA_QUICK_BUILD AND NOT AURORA_SANITIZE)  # these are parsed once per row of a policy
  set_source_files_properties(${GEN}/aurora/v1/policy.pb.cc ${GEN}/aurora/v1/row.pb.cc PROPERTIES COMPILE_OPTIONS -O1)
endif()

# aurora::otlp_proto  our subset of OpenTelemetry's messages (data plane)
set(otlp_sources)
foreach(name common_subset logs_subset metrics_subset trace_subset)
  set(path opentelemetry/proto/${name})
  add_custom_command(
    OUTPUT ${GEN}/${path}.pb.cc ${GEN}/${path}.pb.h
    COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${GEN} ${path}.proto
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${path}.proto)
  list(APPEND otlp_sources ${GEN}/${path}.pb.cc)
endforeach()
add_library(aurora_otlp_proto STATIC ${otlp_sources})
target_include_directories(aurora_otlp_proto SYSTEM PUBLIC ${GEN})
target_link_libraries(aurora_otlp_proto PUBLIC protobuf::libprotobuf)
add_library(aurora::otlp_proto ALIAS aurora_otlp_proto)

# Each generated file has two static arrays with the same names, which one unit must tell apart.
set_target_properties(aurora_proto aurora_otlp_proto PROPERTIES
  UNITY_BUILD_UNIQUE_ID AURORA_FILE UNITY_BUILD_CODE_BEFORE_INCLUDE "#include \"unity_names.h\"")
foreach(target aurora_proto aurora_otlp_proto)
  target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
endforeach()

if(NOT AURORA_GRPC_FREE)
  foreach(name admin sync)
    add_custom_command(
      OUTPUT ${GEN}/aurora/v1/${name}.grpc.pb.cc ${GEN}/aurora/v1/${name}.grpc.pb.h
      COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} --grpc_out=${GEN}
              --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin> aurora/v1/${name}.proto
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/aurora/v1/${name}.proto)
  endforeach()
  add_library(aurora_sync_grpc STATIC ${GEN}/aurora/v1/sync.grpc.pb.cc ${GEN}/aurora/v1/sync.grpc.pb.h)
  target_link_libraries(aurora_sync_grpc PUBLIC aurora_proto gRPC::grpc++)
  add_library(aurora::sync_grpc ALIAS aurora_sync_grpc)
  add_library(aurora_proto_grpc STATIC EXCLUDE_FROM_ALL
              ${GEN}/aurora/v1/admin.grpc.pb.cc ${GEN}/aurora/v1/admin.grpc.pb.h)
  target_link_libraries(aurora_proto_grpc PUBLIC aurora_sync_grpc)
  set_target_properties(aurora_sync_grpc aurora_proto_grpc PROPERTIES UNITY_BUILD OFF)
  add_library(aurora::proto_grpc ALIAS aurora_proto_grpc)
endif()
