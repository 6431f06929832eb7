if(AURORA_GRPC_FREE)
  return()
endif()
aurora_module(demo
              SOURCES ask.cc connection.cc entry.cc mcp.cc record.cc render_anthropic.cc render_gemini.cc
                      render_openai.cc render_responses.cc respond.cc server.cc
              DEPS aurora::base aurora::http aurora::uv aurora::json
              PRIVATE_DEPS CLI11::CLI11)
aurora_binary(demo-provider SOURCES main.cc DEPS aurora::demo)
