// `quorate cert` and the flag --certs.
#pragma once

#include <CLI/CLI.hpp>

#include "server/make_certificates.h"

namespace quorate::server {

CLI::App* add_cert_command(CLI::App& app, CertificateRequest& request);
Status run_cert_command(const CertificateRequest& request);
// Adds --certs to every command below `app` that has --rpc.
void add_certs_flags(CLI::App& app, std::string& directory);

}  // namespace quorate::server
