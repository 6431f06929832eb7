aurora_module(policy_audit SOURCES chain.cc copies.cc log.cc query.cc sweeps.cc verify.cc
              DEPS aurora::base aurora::sqlite
              PRIVATE_DEPS aurora::crypto)
