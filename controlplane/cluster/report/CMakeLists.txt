# These parts are separate because they link no gRPC and can be tested under TSan.
aurora_module(cluster_report_parts SOURCES advice.cc metrics.cc
  DEPS aurora::base aurora::cluster_election aurora::cluster_roster aurora::metrics
  PRIVATE_DEPS aurora::cluster_members_parts aurora::cluster_stand_in aurora::gossip_driver)
if(NOT AURORA_GRPC_FREE)
  aurora_module(cluster_report PCH messages
    SOURCES failover_status.cc metrics_report.cc status_report.cc outage_scenarios.cc topology_report.cc
    DEPS aurora::cluster_members aurora::cluster_outage aurora::cluster_report_parts aurora::cluster_traffic_driver
    PRIVATE_DEPS aurora::log aurora::verdicts)
endif()
