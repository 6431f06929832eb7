aurora_module(base_types SOURCES derived_prices.cc effective_price.cc
                                 aliases.cc capacity.cc charge.cc decider.cc findings.cc interned_text.cc
                                 request_tags.cc deployments.cc estimates.cc
              DEPS aurora::signin aurora::aws aurora::base aurora::crypto aurora::metrics aurora::provider)
