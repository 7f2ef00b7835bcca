// store/text.hpp — texts as every database takes them. Job names and comments are bytes that some user typed.
#pragma once
#include <cstddef>

#include "base/utf8.hpp"

namespace flurm::store {

/// Characters in a column of names: the VARCHAR(190) of store/first_schema.cpp.
inline constexpr std::size_t kNameChars = 190;

}  // namespace flurm::store
