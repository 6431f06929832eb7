aurora_module(websocket_codec SOURCES frame.cc handshake.cc DEPS aurora::base aurora::base_memory aurora::crypto aurora::http)
