aurora_test(mcp_test SOURCES protocol_test.cc DEPS aurora::mcp_gateway)
