aurora_test(crypto_test SOURCES aes_gcm_test.cc agreement_test.cc crypto_test.cc rsa_test.cc seal_test.cc siphash_test.cc
            DEPS aurora::crypto OpenSSL::Crypto)
