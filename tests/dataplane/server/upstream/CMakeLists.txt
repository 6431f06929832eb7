# This test replaces getaddrinfo, so it needs a binary of its own.
aurora_test(dns_cache_test SOURCES dns_cache_test.cc DEPS aurora::server_upstream)
