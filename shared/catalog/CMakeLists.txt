# The catalog is part of the programs, so that it needs no file beside them. tools/catalog writes it.
set(models ${CMAKE_CURRENT_SOURCE_DIR}/models.jsonl)
set_source_files_properties(embed.S PROPERTIES OBJECT_DEPENDS ${models} COMPILE_DEFINITIONS "AURORA_CATALOG=\"${models}\"")
add_library(aurora_catalog_text STATIC embed.S)
aurora_module(catalog
              SOURCES catalog.cc lineage.cc
              DEPS aurora::base aurora::proto
              PRIVATE_DEPS absl::strings absl::time aurora::protojson aurora::provider aurora_catalog_text)
