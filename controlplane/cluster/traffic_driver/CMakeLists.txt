if(NOT AURORA_GRPC_FREE)
  aurora_module(cluster_traffic_driver PCH messages
    SOURCES driver.cc fact_reader.cc failover.cc reach.cc region_codec.cc region_driver.cc rotation.cc
            stand_in_driver.cc voter_promotion.cc
    DEPS aurora::channel aurora::cluster_members aurora::cluster_traffic
    PRIVATE_DEPS aurora::log aurora::verdicts)
endif()
