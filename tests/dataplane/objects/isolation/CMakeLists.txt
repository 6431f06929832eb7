aurora_test(objects_test SOURCES filters_test.cc ids_test.cc tenant_test.cc
            DEPS aurora::proxy_exchange aurora::objects_isolation)
