# Every folder beside this one that defines a row of the table is a protocol.
file(GLOB rows RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/.. CONFIGURE_DEPENDS ../*/*protocol.cc)
list(TRANSFORM rows REPLACE "^([^/]+)/.*" "aurora::translate_\\1" OUTPUT_VARIABLE protocols)
list(REMOVE_DUPLICATES protocols)
aurora_module(translate_protocols SOURCES table.cc DEPS aurora::base aurora::http_payload aurora::translate_ir ${protocols})
