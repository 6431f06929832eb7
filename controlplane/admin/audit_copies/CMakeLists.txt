aurora_module(admin_audit_copies PCH messages
  SOURCES keeper.cc marks.cc own_log.cc sign_ins.cc
  DEPS aurora::admin_backup aurora::policy_audit aurora::service)
