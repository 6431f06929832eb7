aurora_fuzz(mcp_fuzz SOURCES mcp_fuzz.cc DEPS aurora::mcp_gateway CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
