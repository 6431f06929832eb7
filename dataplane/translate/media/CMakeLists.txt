aurora_module(translate_media
  SOURCES azure_images.cc images.cc media.cc ocr.cc rerank.cc speech.cc table.cc transcripts.cc
  DEPS aurora::base_json aurora::base_memory aurora::base_types aurora::crypto aurora::http_payload aurora::provider
       aurora::translate_clouds aurora::translate_ir)
