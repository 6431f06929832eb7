aurora_fuzz(sums_fuzz SOURCES sums_fuzz.cc DEPS aurora::admin_sums CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
