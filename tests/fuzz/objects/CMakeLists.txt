aurora_fuzz(objects_fuzz SOURCES objects_fuzz.cc DEPS aurora::objects_isolation
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
