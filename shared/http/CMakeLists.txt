aurora_module(http
  SOURCES decoder.cc deflate.cc encoder.cc head_lexer.cc head_parser.cc inflate.cc message.cc url.cc
  DEPS aurora::base PRIVATE_DEPS llhttp ZLIB::ZLIB PkgConfig::ZSTD)
# With a precompiled <string>, g++ 12 reports an impossible length for the resize() in Inflate.
target_compile_options(aurora_http PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overflow>)
