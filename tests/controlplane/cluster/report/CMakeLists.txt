aurora_test(cluster_advice_test PCH messages SOURCES advice_test.cc verdicts_test.cc
  DEPS aurora::cluster_report_parts aurora::verdicts)
