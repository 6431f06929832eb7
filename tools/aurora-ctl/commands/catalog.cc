#include "tools/aurora-ctl/commands/catalog.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>

#include <CLI/CLI.hpp>

#include "shared/base/status.h"
#include "shared/catalog/catalog.h"
#include "shared/config/encoding/text_file.h"
#include "shared/config/toml_file.h"
#include "shared/httpclient/send_to.h"
#include "shared/litellm/prices/plausibility.h"
#include "shared/litellm/prices/price_list.h"
#include "shared/litellm/prices/update.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

struct CatalogFlags {
  std::string input;
  std::string ca_file;
  ApplyFlags apply;
  std::string previous;
  std::string version;
  bool fields = false;
};

absl::StatusOr<std::string> ReadCatalogInput(const Session& session, const CatalogFlags& flags) {
  constexpr size_t kBytesMax = size_t{64} << 20;
  const std::string& input = flags.input;
  if (input.starts_with("https://") || input.starts_with("http://")) {
    return httpclient::Download(input, kBytesMax, {flags.ca_file, config::ProxyOf(session.environment)});
  }
  absl::StatusOr<std::string> bytes = input == "-" ? session.ReadInput(input) : config::ReadFile(input, kBytesMax);
  return bytes.ok() ? std::move(bytes) : WithContext(input, bytes.status());
}

// False if a field is unknown.
bool WarnOfList(const Session& session, const litellm::PriceList& list) {
  for (const std::string& field : list.unknown_fields) {
    session.err << Cell(field) << ": this price is unknown and not applied\n";
  }
  for (const std::string& price : list.implausible) {
    session.err << Cell(price) << "\n";
  }
  return list.unknown_fields.empty();
}

void WarnOfJumps(const Session& session, const std::string& service, const std::vector<litellm::ModelChange>& changes) {
  for (const litellm::ModelChange& change : changes) {
    if (litellm::IsImplausible(change)) {
      session.err << Cell(service + "/" + change.model) << ": " << change.field << " changes from "
                  << change.before.dump() << " to " << (change.after.is_null() ? "0" : change.after.dump())
                  << ", which is implausible; check it with the vendor\n";
    }
  }
}

// `date_s`: of the newest list.
grpc::Status ReadCatalogInEffect(Session& session, litellm::Catalog& out, int64_t& date_s) {
  std::map<std::string, v1::CatalogSpec> lists;
  for (const std::string_view service : catalog::Services()) {
    lists.try_emplace(std::string(service));
  }
  date_s = catalog::DateOfSource(catalog::SourceOfBuiltIn());
  absl::Status parsed;
  const grpc::Status listed = SharedEach(session, std::string(schema::kCatalog), [&](const Json& entity) {
    v1::CatalogSpec& spec = lists[entity.value("name", "")];
    parsed.Update(protojson::FromJson(Json::object({{"models", entity.value("models", Json())}}), &spec).status());
    date_s = std::max(date_s, catalog::DateOfSource(entity.value("source", "")));
  });
  for (auto& [service, spec] : lists) {
    catalog::AddBuiltIn(service, spec);
    out[service] = litellm::ModelsOf(protojson::ToShortJson(spec));
  }
  return parsed.ok() ? listed : grpc::Status(grpc::StatusCode::INTERNAL, "a stored catalog: " + parsed.ToString());
}

int ImportPriceList(Session& session, const litellm::PriceList& list, const CatalogFlags& flags,
                    const WriteFlags& write) {
  WarnOfList(session, list);
  litellm::Catalog current;
  int64_t date_s = 0;
  if (const grpc::Status status = ReadCatalogInEffect(session, current, date_s); !status.ok()) {
    return session.Fail(status);
  }
  const std::string now = protojson::FormatTime(std::time(nullptr), 0);
  Source source;
  Json rows = Json::array();
  for (const auto& [service, listed] : list.catalog) {
    const std::vector<litellm::ModelChange> changes = litellm::Update(current[service], listed, now);
    WarnOfJumps(session, service, changes);
    for (const litellm::ModelChange& change : changes) {
      rows.push_back({{"service", service},
                      {"model", change.model},
                      {"field", change.field},
                      {"before", change.before},
                      {"after", change.after}});
    }
    if (!changes.empty()) {
      source.documents.push_back(
          {std::string(schema::kCatalog), service, litellm::SpecOf(current[service], "of " + now)});
    }
  }

  // The status goes by the date of the newest list, so an old catalog is dated again although nothing has changed.
  const bool is_old = std::time(nullptr) - date_s > catalog::kFreshDays * 86'400;
  if (is_old && source.documents.empty() && !list.catalog.empty()) {
    const std::string& service = list.catalog.begin()->first;
    source.documents.push_back(
        {std::string(schema::kCatalog), service, litellm::SpecOf(current[service], "of " + now)});
  }

  // With -o json, stdout must hold one document.
  const bool applies = !flags.apply.dry_run && !source.documents.empty();
  const bool aside = applies && session.format != Format::kTable && session.format != Format::kWide;
  Print(aside ? session.err : session.out, aside ? Format::kTable : session.format, Json::object({{"changes", rows}}),
        rows,
        {{"SERVICE", "service"}, {"MODEL", "model"}, {"FIELD", "field"}, {"BEFORE", "before"}, {"AFTER", "after"}});
  session.err << "aurora-ctl: changes: " << rows.size() << (applies ? "\n" : "; nothing was stored\n");
  return applies ? ApplyDocuments(session, std::move(source), flags.apply, write) : kOk;
}

int ImportCatalog(Session& session, const CatalogFlags& flags, const WriteFlags& write) {
  const std::string kind(schema::kCatalog);
  if (std::error_code ignored; std::filesystem::is_directory(flags.input, ignored)) {
    return ApplyFiles(session, kind, {flags.input}, flags.apply, write);
  }
  const absl::StatusOr<std::string> bytes = ReadCatalogInput(session, flags);
  if (!bytes.ok()) {
    return session.Fail(kError, Std(bytes.status().message()));
  }
  const std::string name = flags.input.substr(0, flags.input.find('?'));
  const absl::StatusOr<std::string> text = config::ToUtf8(*bytes);
  const absl::StatusOr<litellm::PriceList> list = text.ok() ? litellm::ReadPriceList(*text) : text.status();
  if (list.ok()) {
    return ImportPriceList(session, *list, flags, write);
  }
  const auto documents = absl::IsNotFound(list.status()) ? policyfile::ParseDocuments(*text, kind) : list.status();
  if (!documents.ok()) {
    return session.Fail(kUsage, name + ": " + std::string(documents.status().message()));
  }
  return ApplyDocuments(session, {{{name, *text, documents->size()}}, *documents}, flags.apply, write);
}

absl::StatusOr<int> ConvertCatalog(const Session& session, const CatalogFlags& flags) {
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, ReadCatalogInput(session, flags));
  AURORA_ASSIGN_OR_RETURN(const std::string text, config::ToUtf8(bytes));
  AURORA_ASSIGN_OR_RETURN(const litellm::PriceList list, litellm::ReadPriceList(text));
  const bool all_known = WarnOfList(session, list);
  if (flags.fields) {
    for (const std::string& decision : list.decisions) {
      session.out << Cell(decision) << "\n";
    }
    return all_known ? kOk : kError;
  }
  if (!all_known) {
    return InvalidArgument("nothing was converted, because the list has prices that this version does not know");
  }
  const std::string kind(schema::kCatalog);
  litellm::Catalog all;
  if (!flags.previous.empty()) {
    AURORA_ASSIGN_OR_RETURN(const std::string previous, session.ReadText(flags.previous));
    AURORA_ASSIGN_OR_RETURN(const auto documents, policyfile::ParseDocuments(previous, kind));
    for (const policyfile::Document& document : documents) {
      all[document.name] = litellm::ModelsOf(document.spec);
    }
  }
  const std::string today = protojson::FormatTime(std::time(nullptr) / 86'400 * 86'400, 0);
  for (const auto& [service, listed] : list.catalog) {
    WarnOfJumps(session, service, litellm::Update(all[service], listed, today));
  }
  const std::string version =
      flags.version + (flags.version.empty() ? "of " : " of ") + today.substr(0, today.find('T'));
  for (const auto& [service, models] : all) {
    const Json spec = litellm::SpecOf(models, version);
    const Json document = {{"kind", kind}, {"name", service}, {"spec", spec}};
    session.out << document.dump(-1, ' ', true, Json::error_handler_t::replace) << "\n";
  }
  return kOk;
}

std::shared_ptr<CatalogFlags> AddCatalogInput(CLI::App& verb, const std::string& help) {
  auto flags = std::make_shared<CatalogFlags>();
  verb.add_option("FILE", flags->input, help + ": a file, a URL, or - for stdin")->required();
  verb.add_option("--url-ca", flags->ca_file, "CA certificates (PEM) for the URL");
  return flags;
}

}  // namespace

CLI::App* AddCatalogImport(CLI::App& group, const WriteFlags& write, bool& slow, std::function<int(Session&)>& action) {
  CLI::App* verb = group.add_subcommand("import", "Update models and prices from the public price list");
  const auto flags = AddCatalogInput(*verb, "LiteLLM's price list, or Catalog documents");
  verb->add_flag("--dry-run", flags->apply.dry_run, "Only show what changes");
  verb->callback([&, flags] {
    slow = true;
    action = [&write, flags](Session& session) { return ImportCatalog(session, *flags, write); };
  });
  return verb;
}

void AddCatalogConvert(CLI::App& group, bool& local, std::function<int(Session&)>& action) {
  CLI::App* verb = group.add_subcommand("convert", "Print the public price list as Catalog documents");
  const auto flags = AddCatalogInput(*verb, "LiteLLM's price list");
  verb->add_option("--previous", flags->previous, "Earlier output, whose models and past prices are kept");
  verb->add_option("--list-version", flags->version, "The list's version, for the field source");
  verb->add_flag("--fields", flags->fields, "Print which price fields are applied instead; exit 1 if one is unknown");
  verb->callback([&, flags] {
    local = true;
    action = [flags](Session& session) {
      const absl::StatusOr<int> code = ConvertCatalog(session, *flags);
      return code.ok() ? *code : session.Fail(kError, Std(code.status().message()));
    };
  });
}

}  // namespace aurora::ctl
