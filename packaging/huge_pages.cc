// Part of the tuned program only: its heap asks for transparent huge pages.
extern "C" const char* malloc_conf;

namespace {

// Runs before jemalloc reads its options. Those for a limited address space win
// (runtime/real/memory_reserve.cc), and so does the variable MALLOC_CONF.
void ask_for_huge_pages(int, char**, char**) {
  if (malloc_conf == nullptr) malloc_conf = "thp:always";
}
[[gnu::used, gnu::section(".preinit_array")]] const auto kAskForHugePages = ask_for_huge_pages;

}  // namespace
