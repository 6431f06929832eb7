aurora_test(websocket_codec_test SOURCES frame_test.cc DEPS aurora::websocket_codec)
