#include "server/cert_command.h"

#include <fmt/format.h>

namespace quorate::server {

CLI::App* add_cert_command(CLI::App& app, CertificateRequest& request) {
  using Kind = CertificateRequest::Kind;
  CLI::App* cert = app.add_subcommand("cert", "make certificates for TLS")->require_subcommand(1);
  const auto add = [&](const char* name, Kind kind, const char* help) {
    CLI::App* sub = cert->add_subcommand(name, help);
    sub->add_option("--certs", request.directory, "directory to write to; created if missing")
        ->required();
    if (kind != Kind::kCa)
      sub->add_option("--ca", request.ca_directory,
                      "directory of ca.crt and ca.key; default: --certs");
    sub->add_option("--days", request.days,
                    "days until it expires; default: 3650 for a CA, else 365")
        ->check(CLI::Range(1, 36500));
    return sub->callback([&request, kind] { request.kind = kind; });
  };
  add("ca", Kind::kCa, "make a cluster's certificate authority: ca.crt and ca.key");
  add("node", Kind::kNode, "make node.crt and node.key")
      ->add_option("hosts", request.hosts, "names and addresses that clients connect to")
      ->required();
  add("client", Kind::kClient, "make client.USER.crt and client.USER.key")
      ->add_option("user", request.user, "the role that it logs in as")
      ->required();
  return cert;
}

Status run_cert_command(const CertificateRequest& request) {
  RETURN_IF_ERROR(make_certificate(request));
  fmt::print("wrote {0}.crt and {0}.key\n", request.stem());
  return {};
}

void add_certs_flags(CLI::App& app, std::string& directory) {
  for (CLI::App* sub : app.get_subcommands([](CLI::App*) { return true; })) {
    add_certs_flags(*sub, directory);
    if (sub->get_option_no_throw("--rpc") == nullptr) continue;
    sub->add_option("--certs", directory, "use TLS: directory with ca.crt, node.crt and node.key")
        ->type_name("DIR")
        ->envname("QUORATE_CERTS");
  }
}

}  // namespace quorate::server
