#include "server/demo/control_socket.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace quorate::server {
namespace {

constexpr size_t kCommandBytesMax = 1024, kAnswerBytesMax = 1u << 20;
constexpr timeval kClientPatience{2, 0};

sockaddr_un control_address(int port) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string path =
      std::filesystem::temp_directory_path() / fmt::format("quorate-demo-{}.sock", port);
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  return address;
}

// Up to the peer's end. Empty after an error, or if there is more than `limit`.
std::string receive_all(int socket, size_t limit) {
  std::string text;
  char piece[4096];
  while (text.size() <= limit) {
    const ssize_t n = ::read(socket, piece, sizeof piece);
    if (n == 0) return text;
    if (n < 0) break;
    text.append(piece, static_cast<size_t>(n));
  }
  return "";
}

void send_all(int socket, std::string_view text) {
  while (!text.empty()) {
    const ssize_t n = ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
    if (n <= 0) break;
    text.remove_prefix(static_cast<size_t>(n));
  }
  ::shutdown(socket, SHUT_WR);
}

}  // namespace

Status ControlSocket::listen() {
  socket_ = runtime::Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_un address = control_address(port_);
  ::unlink(address.sun_path);
  if (::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::chmod(address.sun_path, 0600) != 0 || ::listen(socket_.get(), SOMAXCONN) != 0) {
    return failed_precondition(
        fmt::format("could not listen on {}: {}", address.sun_path, std::strerror(errno)));
  }
  thread_ = std::thread([this] { serve(); });
  return {};
}

ControlSocket::~ControlSocket() {
  if (!thread_.joinable()) return;
  ::shutdown(socket_.get(), SHUT_RDWR);
  thread_.join();
  const sockaddr_un address = control_address(port_);
  ::unlink(address.sun_path);
}

void ControlSocket::serve() {
  for (;;) {
    const auto client =
        std::make_shared<runtime::Fd>(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!client->valid()) return;
    for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
      ::setsockopt(client->get(), SOL_SOCKET, option, &kClientPatience, sizeof kClientPatience);
    const auto reply = [client](Result<std::string> answer) {
      send_all(client->get(), answer.ok() ? '+' + *answer : '-' + answer.status().message());
    };
    dispatcher_.submit(split_words(receive_all(client->get(), kCommandBytesMax)), nullptr, reply);
  }
}

Result<std::string> ask_demo(int port, const Words& words) {
  const std::string command = join_words(words);
  if (command.size() > kCommandBytesMax) return invalid_argument("the command is too long");
  const runtime::Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_un address = control_address(port);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    return unavailable(
        fmt::format("no demo runs on port {}\nhint: start one in another terminal: quorate demo{}",
                    port, port_flag(port)));
  }
  send_all(socket.get(), command);
  const std::string answer = receive_all(socket.get(), kAnswerBytesMax);
  if (answer.empty()) return unavailable("the demo ended without an answer");
  if (answer[0] != '+') return failed_precondition(answer.substr(1));
  return answer.substr(1);
}

}  // namespace quorate::server
