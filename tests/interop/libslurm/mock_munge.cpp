// tests/interop/libslurm/mock_munge.cpp — the program exports these functions, so Slurm's plugins use them, not
// libmunge's.
#include "mock_munge.hpp"

#include <sys/types.h>

#include <cstdlib>
#include <cstring>

// Two letters for each byte.
std::string flurm::interop::mock_credential(std::string_view payload) {
  std::string text;
  for (char byte : payload) {
    text += static_cast<char>('a' + (byte >> 4 & 15));
    text += static_cast<char>('a' + (byte & 15));
  }
  return text;
}

extern "C" [[gnu::visibility("default")]] int munge_encode(char** text, void* /*context*/, const void* payload,
                                                           int size) {
  *text = strdup(
      flurm::interop::mock_credential({static_cast<const char*>(payload), static_cast<std::size_t>(size)}).c_str());
  return 0;
}

extern "C" [[gnu::visibility("default")]] int munge_decode(const char* text, void* /*context*/, void** payload,
                                                           int* size, uid_t* uid, gid_t* gid) {
  const std::size_t n = std::strlen(text) / 2;
  char* bytes = static_cast<char*>(std::malloc(n + 1));
  for (std::size_t i = 0; i < n; ++i) bytes[i] = static_cast<char>((text[2 * i] - 'a') * 16 + (text[2 * i + 1] - 'a'));
  *payload = bytes;
  *size = static_cast<int>(n);
  *uid = *gid = 0;
  return 0;
}
