aurora_module(objects_driver SOURCES ledger_client.cc
              DEPS aurora::limits_admission aurora::objects_registry aurora::uv
              PRIVATE_DEPS aurora::crypto aurora::log aurora::objects_billing aurora::proto)
