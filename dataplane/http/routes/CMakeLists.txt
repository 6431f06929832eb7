aurora_module(http_routes SOURCES table.cc DEPS aurora::base_types aurora::provider)
