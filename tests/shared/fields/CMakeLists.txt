aurora_test(fields_test SOURCES values_test.cc DEPS aurora::fields)

add_test(NAME declarations_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/declarations_test.py)
set_tests_properties(declarations_test PROPERTIES LABELS lint)
