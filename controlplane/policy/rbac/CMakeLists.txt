aurora_module(policy_rbac SOURCES rights.cc team_paths.cc DEPS aurora::base)
