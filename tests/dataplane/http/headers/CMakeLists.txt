aurora_test(heads_test SOURCES allow_list_test.cc base_path_test.cc client_program_test.cc cors_test.cc origin_test.cc
            DEPS aurora::http_headers aurora::proxy_exchange)
