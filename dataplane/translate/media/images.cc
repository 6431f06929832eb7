// OpenAI's /v1/images/generations and /edits for Gemini's and Stability's models.
// Source: the types of google-genai 3.12; the model parameters in the user guide of Amazon Bedrock.
#include "dataplane/translate/media/images.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "dataplane/translate/ir/text.h"

namespace aurora::media {
namespace {

constexpr ImageSize kGeminiRatios[] = {{1, 1}, {2, 3}, {3, 2}, {3, 4}, {4, 3}, {9, 16}, {16, 9}, {21, 9}};
constexpr ImageSize kStabilityRatios[] = {{1, 1}, {2, 3}, {3, 2}, {4, 5}, {5, 4}, {9, 16}, {16, 9}, {9, 21}, {21, 9}};

// These models choose the number of pixels themselves. "": the request has no size.
std::string NearestRatio(const Request& request, std::span<const ImageSize> ratios) {
  const ImageSize size = ImageSizeOf(request);
  if (size.width == 0) {
    return "";
  }
  request.losses.Drop("size");
  const auto distance = [size](ImageSize ratio) {
    return std::abs(std::log(1.0 * size.width * ratio.height / (1.0 * size.height * ratio.width)));
  };
  const ImageSize nearest = *std::ranges::min_element(ratios, {}, distance);
  return std::to_string(nearest.width) + ":" + std::to_string(nearest.height);
}

}  // namespace

ImageSize ImageSizeOf(const Request& request) {
  const Json value = request.body["size"];
  const std::string_view text = value.text();
  if (!value || text == "auto") {
    return {};
  }

  ImageSize size;
  const char* const middle = std::from_chars(text.begin(), text.end(), size.width).ptr;
  const bool is_whole =
      middle != text.end() && *middle == 'x' && std::from_chars(middle + 1, text.end(), size.height).ptr == text.end();
  if (!is_whole || size.width < 1 || size.height < 1) {
    request.losses.Refuse("size", "'size' must be 'auto' or WIDTHxHEIGHT, such as '1024x1024'.", "invalid_value");
    return {};
  }
  return size;
}

std::string_view PlanImages(const Request& request, Call& call) {
  RejectStream(request);
  call.plan.format = request.body["response_format"].text();
  return RequiredText(request, "prompt");
}

void RejectSeveralImages(const Request& request) {
  if (const int64_t count = CountOf(request, "n"); count > 1) {
    request.losses.Refuse(
        "n", "This model generates one image for each request, so 'n' must be 1, not " + std::to_string(count) + ".");
  }
}

std::vector<File> ImagesToEdit(const Request& request) {
  std::vector<File> images;
  bool has_mask = static_cast<bool>(request.body["mask"]);
  for (const File& file : request.files) {
    has_mask = has_mask || file.field == "mask";
    if (file.field.starts_with("image")) {
      images.push_back(file);
    }
  }
  if (has_mask) {
    request.losses.Refuse("mask", "This model takes no mask. Describe the area in the prompt.");
  }

  for (const Json image : request.body["images"]) {
    dialect::Block block;
    dialect::ReadAddress(image["image_url"].text(), block);
    if (block.data.empty()) {
      request.losses.Refuse("images", "This model takes images only as files of a form or as data URLs.");
    }
    images.push_back({"images", std::string(block.media_type), std::string(block.data)});
  }
  return images;
}

// No provider here hosts its images, so a client that wants a URL gets a data URL.
void WriteImageList(const std::vector<std::string_view>& images, std::string_view reason, const Plan& plan,
                    Result& result) {
  if (images.empty()) {
    result.failure = NoResult("image", reason);
    return;
  }

  JsonWriter writer(result.body);
  writer.Object().Number("created", plan.unix_s).Array("data");
  for (const std::string_view image : images) {
    if (plan.format == "url") {
      const std::string_view type = dialect::MediaTypeOf(image, "image/png");
      writer.Object().Text("url", "data:" + std::string(type) + ";base64," + std::string(image)).EndObject();
    } else {
      writer.Object().Text("b64_json", image).EndObject();
    }
  }
  writer.EndArray();
  result.units.images = static_cast<uint16_t>(std::min<size_t>(images.size(), UINT16_MAX));
}

void WriteGeminiImage(const Request& request, Call& call) {
  RejectSeveralImages(request);
  call.path = ModelPath(request, ":generateContent");
  JsonWriter writer(call.body);
  writer.Object().Array("contents").Object().Text("role", "user").Array("parts");
  for (const File& image : ImagesToEdit(request)) {
    WriteInlineData(image, writer);
  }
  writer.Object().Text("text", PlanImages(request, call)).EndObject().EndArray().EndObject().EndArray();

  writer.Object("generationConfig").Raw("responseModalities", R"(["TEXT","IMAGE"])");
  if (const std::string ratio = NearestRatio(request, kGeminiRatios); !ratio.empty()) {
    writer.Object("imageConfig").Text("aspectRatio", ratio).EndObject();
  }
  writer.EndObject().EndObject();
}

void WriteStabilityImage(const Request& request, Call& call) {
  RejectSeveralImages(request);
  call.path = ModelPath(request, "/invoke");
  JsonWriter writer(call.body);
  writer.Object().Text("prompt", PlanImages(request, call));
  if (const std::string ratio = NearestRatio(request, kStabilityRatios); !ratio.empty()) {
    writer.Text("aspect_ratio", ratio);
  }
  if (const std::string_view format = request.body["output_format"].text(); HasWord("png jpeg", format)) {
    writer.Text("output_format", format);
  } else if (!format.empty()) {
    request.losses.Drop("output_format");
  }
  writer.EndObject();
}

void ReadGeminiImages(const Response& response, Result& result) {
  std::vector<std::string_view> images;
  std::string reason(GeminiReasonOf(response.document));
  for (const Json part : PartsOf(response.document)) {
    if (const std::string_view image = part["inlineData"]["data"].text(); !image.empty()) {
      images.push_back(image);
    } else if (reason.empty() && part["text"]) {
      reason.append("NO_IMAGE: ").append(part["text"].text());  // The model says why it has declined.
    }
  }
  WriteImageList(images, reason, response.plan, result);

  const Json usage = response.document["usageMetadata"];
  const auto tokens = [usage](std::string_view name) { return usage[name].Int().value_or(0); };
  JsonWriter writer(result.body);
  writer.Object("usage").Number("input_tokens", tokens("promptTokenCount"));
  int64_t image_tokens = 0;
  for (const Json detail : usage["promptTokensDetails"]) {
    image_tokens = detail["modality"].text() == "IMAGE" ? detail["tokenCount"].Int().value_or(0) : image_tokens;
  }
  image_tokens = std::max<int64_t>(std::min(image_tokens, tokens("promptTokenCount")), 0);
  writer.Object("input_tokens_details").Number("image_tokens", image_tokens);
  writer.Number("text_tokens", tokens("promptTokenCount") - image_tokens).EndObject();
  writer.Number("output_tokens", tokens("candidatesTokenCount")).Number("total_tokens", tokens("totalTokenCount"));
  writer.EndObject().EndObject();
}

void ReadStabilityImages(const Response& response, Result& result) {
  std::vector<std::string_view> images;
  for (const Json image : response.document["images"]) {
    if (!image.text().empty()) {
      images.push_back(image.text());
    }
  }
  WriteImageList(images, (*response.document["finish_reasons"].begin()).text(), response.plan, result);
  result.body += '}';
}

}  // namespace aurora::media
