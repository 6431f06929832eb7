add_test(NAME lint COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/lint WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(lint PROPERTIES LABELS lint)
# The linter itself: a planted violation of each rule is found.
add_test(NAME lint_finds_planted_violations
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(lint_finds_planted_violations PROPERTIES LABELS lint)

# The mutants are built only on request, so a change could otherwise outdate their texts unnoticed.
add_test(NAME mutants_apply COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tests/mutants/run.py --check)
set_tests_properties(mutants_apply PROPERTIES LABELS lint)

# Files that are newer than the check; clang-tidy needs the commands and the generated headers of a build.
add_test(NAME lint_new_files COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/lint --new)
set_tests_properties(lint_new_files PROPERTIES LABELS lint)
get_filename_component(preset ${PROJECT_BINARY_DIR} NAME)
add_test(NAME lint_new_files_tidy COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/lint --new --tidy ${preset})
set_tests_properties(lint_new_files_tidy PROPERTIES LABELS tidy)

# The presets release and fuzz have no -Werror (tools/cmake/warnings.cmake).
if((CMAKE_BUILD_TYPE STREQUAL "Release" OR AURORA_FUZZ) AND CMAKE_EXPORT_COMPILE_COMMANDS)
  add_test(NAME compiler_warnings
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/compiler_warnings.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compiler_warnings PROPERTIES LABELS "lint;core")
endif()
add_test(NAME compiler_warnings_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/compiler_warnings_test.py)
set_tests_properties(compiler_warnings_test PROPERTIES LABELS tools)
add_test(NAME compile_pch_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/compile_pch_test.py)
set_tests_properties(compile_pch_test PROPERTIES LABELS tools SKIP_RETURN_CODE 77)
