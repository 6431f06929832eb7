aurora_module(objects_registry SOURCES registry.cc DEPS aurora::base aurora::base_types aurora::base_json)
