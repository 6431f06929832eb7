aurora_test(membership_test SOURCES exchange_test.cc probe_test.cc roll_call_test.cc rules_test.cc
  DEPS aurora::gossip_swim)
