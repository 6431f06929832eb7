aurora_fuzz(jwt_fuzz SOURCES jwt_fuzz.cc DEPS aurora::openid OpenSSL::Crypto
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/jwt)
aurora_fuzz(jwks_fuzz SOURCES jwks_fuzz.cc DEPS aurora::openid CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/jwks)
