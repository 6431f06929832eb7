// OpenAI's /v1/images/generations and /edits for the models that Azure serves in APIs of their own: MAI and FLUX.2.
// Source: the articles on both in the documentation of Microsoft Foundry.
#include <algorithm>
#include <cmath>

#include "dataplane/translate/media/images.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::media {
namespace {

// Returns the nearest size that MAI has. It rejects most of those that clients of OpenAI ask for.
ImageSize MaiSizeOf(const Request& request) {
  constexpr int kSideMin = 768;
  constexpr int kStep = 16;
  const ImageSize asked = ImageSizeOf(request);
  if (asked.width == 0) {
    return {1024, 1024};
  }

  const int pixels_max = IsVersionBelow(request.base_model, "image-", {2, 6}) ? 1024 * 1024 : 1536 * 1536;
  const double pixels = 1.0 * asked.width * asked.height;
  const int shorter = std::min(asked.width, asked.height);
  if (shorter >= kSideMin && pixels <= pixels_max) {
    return asked;
  }

  request.losses.Drop("size");
  const double scale = shorter < kSideMin ? 1.0 * kSideMin / shorter : std::sqrt(pixels_max / pixels);
  const auto scaled = [&](int side) {
    const double fitted = std::clamp<double>(side * scale, kSideMin, 1.0 * pixels_max / kSideMin);
    return static_cast<int>(fitted) / kStep * kStep;
  };
  return {scaled(asked.width), scaled(asked.height)};
}

void WriteModelAndPrompt(const Request& request, JsonWriter& writer, Call& call) {
  std::string model;
  dialect::AppendEscaped(model, request.model);
  writer.Text("model", model).Text("prompt", PlanImages(request, call));
}

// In a form these numbers are strings.
void CopyNumber(const Request& request, std::string_view name, JsonWriter& writer) {
  const Json value = request.body[name];
  if (!value) {
    return;
  }
  dialect::JsonTree number;
  if (number.Parse(value.is_string() ? value.text() : value.raw()) && number.root().Number().has_value()) {
    writer.Raw(name, number.root().raw());
  } else {
    request.losses.Refuse(name, "'" + std::string(name) + "' must be a number.", "invalid_value");
  }
}

// The path names the model, and the body its deployment.
std::string FluxPathOf(std::string_view model) {
  std::string_view variant = "pro";
  for (const std::string_view other : {"flex", "max"}) {
    variant = model.contains(other) ? other : variant;
  }
  return "/providers/blackforestlabs/v1/flux-2-" + std::string(variant) + "?api-version=preview";
}

}  // namespace

void WriteMaiImage(const Request& request, Call& call) {
  RejectSeveralImages(request);
  call.path = "/mai/v1/images/generations";
  JsonWriter writer(call.body);
  WriteModelAndPrompt(request, writer.Object(), call);
  const ImageSize size = MaiSizeOf(request);
  writer.Number("width", size.width).Number("height", size.height).EndObject();
}

void WriteMaiEdit(const Request& request, Call& call) {
  RejectSeveralImages(request);
  call.path = "/mai/v1/images/edits";

  // The boundary is the hash of the client's body, so nothing that comes from that body can contain it.
  crypto::Sha256 hash;
  hash.Update(request.body.raw());
  const std::vector<File> images = ImagesToEdit(request);
  for (const File& image : images) {
    hash.Update(image.base64);
  }
  const crypto::Digest digest = hash.Finish();
  const std::string boundary = crypto::HexLower({reinterpret_cast<const char*>(digest.data()), digest.size()});
  call.content_type = "multipart/form-data; boundary=" + boundary;

  const auto append_part = [&](std::string_view headers, std::string_view content) {
    call.body.append("--").append(boundary).append("\r\nContent-Disposition: form-data; ").append(headers);
    call.body.append("\r\n\r\n").append(content).append("\r\n");
  };
  std::string prompt;
  dialect::AppendUnescaped(prompt, PlanImages(request, call));
  append_part(R"(name="model")", request.model);
  append_part(R"(name="prompt")", prompt);
  for (const File& image : images) {
    std::string base64;
    dialect::AppendUnescaped(base64, image.base64);
    const std::string bytes = crypto::Base64Decode(base64).value_or("");
    const std::string format = bytes.starts_with("\xff\xd8") ? "jpeg" : "png";  // It takes no others.
    std::string head = R"(name="image"; filename="image.)";
    append_part(head.append(format).append("\"\r\nContent-Type: image/").append(format), bytes);
  }
  call.body.append("--").append(boundary).append("--\r\n");
}

void WriteFluxImage(const Request& request, Call& call) {
  RejectSeveralImages(request);
  call.path = FluxPathOf(request.base_model);
  JsonWriter writer(call.body);
  WriteModelAndPrompt(request, writer.Object(), call);
  if (const ImageSize size = ImageSizeOf(request); size.width > 0) {
    writer.Number("width", size.width).Number("height", size.height);
  }
  for (const std::string_view name : {"seed", "steps", "guidance", "safety_tolerance"}) {
    CopyNumber(request, name, writer);
  }

  // Clients of OpenAI expect PNG by default, whereas FLUX would return JPEG.
  const std::string_view format = request.body["output_format"].text();
  if (!format.empty() && !HasWord("png jpeg", format)) {
    request.losses.Drop("output_format");
  }
  writer.Text("output_format", format == "jpeg" ? "jpeg" : "png");

  int count = 0;
  for (const File& image : ImagesToEdit(request)) {
    writer.Text(++count == 1 ? "input_image" : "input_image_" + std::to_string(count), image.base64);
  }
  writer.EndObject();
}

void ReadAzureImages(const Response& response, Result& result) {
  const Json data = response.document["data"];
  std::vector<std::string_view> images;
  for (const Json image : data) {
    if (!image["b64_json"].text().empty()) {
      images.push_back(image["b64_json"].text());
    }
  }

  JsonWriter writer(result.body);
  if (images.empty() && (*data.begin())["url"].is_string()) {
    writer.Object().Number("created", response.plan.unix_s).Raw("data", data.raw());
    result.units.images = 1;
  } else {
    WriteImageList(images, response.document["error"]["message"].text(), response.plan, result);
  }

  // Only MAI reports tokens.
  const Json usage = response.document["usage"];
  const auto tokens = [usage](std::string_view name) {
    return std::clamp<int64_t>(usage[name].Int().value_or(0), 0, INT32_MAX);
  };
  if (const int64_t output = tokens("num_output_tokens"); output > 0) {
    const int64_t text = tokens("num_input_text_tokens");
    const int64_t image = tokens("num_input_image_tokens");
    writer.Object("usage").Number("input_tokens", text + image);
    writer.Object("input_tokens_details").Number("image_tokens", image).Number("text_tokens", text).EndObject();
    writer.Number("output_tokens", output).Number("total_tokens", text + image + output).EndObject();
  } else if (usage.is_object()) {
    writer.Raw("usage", usage.raw());
  }
  writer.EndObject();
}

}  // namespace aurora::media
