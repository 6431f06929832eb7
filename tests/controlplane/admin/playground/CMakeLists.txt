aurora_test(playground_test SOURCES playground_test.cc DEPS aurora::admin_playground aurora::httpd LABELS integration)
