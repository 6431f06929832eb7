aurora_test(forward_test SOURCES forward_test.cc frame_position_test.cc DEPS aurora::proxy_peer_forward)
