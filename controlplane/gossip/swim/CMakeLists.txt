aurora_module(gossip_swim
  SOURCES address_check.cc broadcast_queue.cc exchange.cc gossiper.cc membership.cc message_size.cc meta.cc
          node_table.cc probe.cc roll_call.cc rules.cc suspicion.cc
  DEPS aurora::base aurora::gossip_wire)
