aurora_fuzz(invitation_fuzz SOURCES invitation_fuzz.cc DEPS aurora::cluster_enrollment
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
