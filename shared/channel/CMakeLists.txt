aurora_module(channel SOURCES blocking_call.cc client.cc connection.cc frames.cc server.cc
              DEPS aurora::base aurora::uv
              PRIVATE_DEPS aurora::proto aurora::rolepage)
