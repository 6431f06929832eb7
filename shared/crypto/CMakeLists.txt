aurora_module(crypto
  SOURCES aes_gcm.cc agreement.cc certificate.cc encoding.cc md5.cc public_key.cc random.cc rsa.cc seal.cc secret.cc
       sha1.cc sha256.cc strength.cc
  DEPS aurora::base
  PRIVATE_DEPS OpenSSL::Crypto)
set_source_files_properties(sha256.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # it defines what OpenSSL's headers read
