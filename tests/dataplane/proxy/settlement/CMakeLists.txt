aurora_test(settlement_test SOURCES settlement_test.cc DEPS aurora::proxy_settlement)
