aurora_test(admin_test PCH messages
            SOURCES access_test.cc apply_test.cc audit_log_test.cc conflicts_test.cc handlers_test.cc
                    older_nodes_test.cc people_test.cc references_test.cc sign_ins_test.cc team_edits_test.cc
            DEPS aurora::admin_handlers aurora::catalog aurora::policy_kinds
                 aurora::crypto aurora::people aurora::proto aurora::schema)
