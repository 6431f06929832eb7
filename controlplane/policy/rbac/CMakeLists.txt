aurora_module(policy_rbac SOURCES rights.cc DEPS aurora::base)
