aurora_module(base_types SOURCES capacity.cc charge.cc person.cc
              DEPS aurora::signin aurora::aws aurora::base aurora::crypto aurora::provider)
