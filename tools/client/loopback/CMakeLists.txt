aurora_module(client_loopback SOURCES loopback_port.cc DEPS aurora::base PRIVATE_DEPS aurora::openid)
