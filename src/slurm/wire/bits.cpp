// wire/bits.cpp — bit strings as hexadecimal text, in both directions.
#include "wire/bits.hpp"

#include <algorithm>
#include <bit>
#include <string>

namespace flurm::wire {
namespace {

int hex_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

}  // namespace

void Bits::set_from(std::uint32_t first, std::uint32_t count, const std::vector<std::uint64_t>& mask) {
  const std::uint32_t shift = first % 64;
  for (std::size_t i = 0; i < mask.size() && i * 64 < count; ++i) {
    const std::size_t left = count - i * 64, at = first / 64 + i;
    const std::uint64_t word = left < 64 ? mask[i] & ((std::uint64_t{1} << left) - 1) : mask[i];
    words_[at] |= word << shift;
    if (shift != 0 && word >> (64 - shift) != 0) words_[at + 1] |= word >> (64 - shift);
  }
}

std::uint32_t Bits::count() const {
  std::uint32_t n = 0;
  for (std::uint64_t word : words_) n += static_cast<std::uint32_t>(std::popcount(word));
  return n;
}

void fields(codec::Archive& ar, Bits& m) {
  if (ar.kind() == codec::Kind::fuzz) {
    m = {};
    if (ar.choose(4) == 0) return;
    m = Bits(static_cast<std::uint32_t>(1 + ar.choose(200)));
    for (std::uint32_t i = 0; i < m.size_; ++i) {
      if (ar.choose(3) == 0) m.set(i);
    }
    return;
  }
  std::uint32_t size = m.present_ ? m.size_ : kNoVal32;
  ar("size", size);
  if (size == kNoVal32 && ar.kind() != codec::Kind::layout) {
    if (ar.fills()) m = {};
    return;
  }
  std::string mask;
  if (ar.kind() != codec::Kind::unpack) {
    std::size_t left = (std::size_t{m.size_} + 3) / 4;
    mask.assign(2 + left, '0');
    mask[1] = 'x';
    char* end = mask.data() + mask.size();
    for (std::uint64_t word : m.words_) {
      // Among the cores of thousands of nodes most words are alike: none is taken, or all are.
      const std::size_t digits = std::min<std::size_t>(left, 16);
      if (word == ~std::uint64_t{0})
        std::fill_n(end - digits, digits, 'F');
      else
        for (char* at = end; word != 0 && at != end - digits; word >>= 4) *--at = "0123456789ABCDEF"[word & 15];
      end -= digits;
      left -= digits;
    }
    return ar("mask", mask);
  }
  ar("mask", mask);
  if (!ar.ok()) return;
  // The mask bounds the allocation: a size without its digits is refused before memory is asked for.
  std::size_t start = mask.starts_with("0x") ? 2 : 0, digits = mask.size() - start;
  if (digits != (static_cast<std::size_t>(size) + 3) / 4) return ar.reject("bit mask does not match its declared size");
  m = Bits(size);
  for (std::size_t d = 0; d < digits; ++d) {
    int value = hex_value(mask[mask.size() - 1 - d]);
    if (value < 0) return ar.reject("bit mask is not hexadecimal");
    m.words_[d / 16] |= static_cast<std::uint64_t>(value) << (d % 16 * 4);
  }
  if (size % 64 != 0 && m.words_.back() >> (size % 64) != 0) ar.reject("bits beyond the size are set");
}

}  // namespace flurm::wire
