// What the translations of images share. Thread: pure.
#pragma once

#include <string_view>
#include <vector>

#include "dataplane/translate/media/translations.h"

namespace aurora::media {

struct ImageSize {
  int width = 0;  // 0: the model decides
  int height = 0;
};

ImageSize ImageSizeOf(const Request& request);
// Returns the prompt.
std::string_view PlanImages(const Request& request, Call& call);
void RejectSeveralImages(const Request& request);
// A form has them as files, and JSON as data URLs.
std::vector<File> ImagesToEdit(const Request& request);
// Begins the response, whose object stays open. `images` are base64, and `reason` is that of NoResult.
void WriteImageList(const std::vector<std::string_view>& images, std::string_view reason, const Plan& plan,
                    Result& result);

}  // namespace aurora::media
