find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME lint COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/lint WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(lint PROPERTIES LABELS lint TIMEOUT 60)
# The linter itself: a planted violation of each rule is found.
add_test(NAME lint_finds_planted_violations
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(lint_finds_planted_violations PROPERTIES LABELS lint TIMEOUT 60)

# Files that are newer than the check; clang-tidy needs the commands and the generated headers of a build.
add_test(NAME lint_new_files COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/lint --new)
set_tests_properties(lint_new_files PROPERTIES LABELS lint TIMEOUT 600)  # the first one fetches packages
get_filename_component(preset ${PROJECT_BINARY_DIR} NAME)
add_test(NAME lint_new_files_tidy COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/lint --new --tidy ${preset})
set_tests_properties(lint_new_files_tidy PROPERTIES LABELS tidy TIMEOUT 300)
