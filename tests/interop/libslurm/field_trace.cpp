// tests/interop/libslurm/field_trace.cpp — an archive that records what an unpacker consumes.
#include "field_trace.hpp"

#include "codec/unpack.hpp"

namespace flurm::interop {
namespace {

class Tracer final : public codec::Archive {
 public:
  Tracer(std::string_view body, std::uint16_t version) : Archive(codec::Kind::unpack, version), in_(body, version) {}

  void u8(std::uint8_t& v) override { read(&Archive::u8, v); }
  void u16(std::uint16_t& v) override { read(&Archive::u16, v); }
  void u32(std::uint32_t& v) override { read(&Archive::u32, v); }
  void u64(std::uint64_t& v) override { read(&Archive::u64, v); }
  void boolean(bool& v) override { read(&Archive::boolean, v); }
  void f64(double& v) override { read(&Archive::f64, v); }
  void f32(float& v) override { read(&Archive::f32, v); }
  void f64_text(double& v) override { read(&Archive::f64_text, v); }
  void time(TimeS& v) override { read(&Archive::time, v); }
  void str(std::string& v) override { read(&Archive::str, v); }
  void opt_str(std::optional<std::string>& v) override { read(&Archive::opt_str, v); }
  void bytes(std::string& v) override { read(&Archive::bytes, v); }
  void raw(std::string& v) override { read(&Archive::raw, v); }
  void count(std::uint32_t& v) override { read(&Archive::count, v); }
  void begin_list(codec::ListForm form, std::uint32_t& n) override { read(&Archive::begin_list, form, n); }
  void end_list() override { in_.end_list(); }
  void begin_optional(bool& present, std::uint8_t mark) override { read(&Archive::begin_optional, present, mark); }
  void begin_struct(std::string_view type) override { levels_.push_back({path() + std::string(type) + ".", name_}); }
  void end_struct() override {
    name_ = levels_.back().outer_name;
    levels_.pop_back();
  }

  bool ok() const override { return in_.ok(); }
  void reject(std::string_view why) override { in_.reject(why); }
  std::size_t position() const override { return in_.position(); }
  std::string consumed_since(std::size_t start) const override { return in_.consumed_since(start); }
  std::string_view ahead() const override { return in_.ahead(); }

  std::vector<TracedField> finish() {
    if (const auto done = in_.finish(); !done) fields_.push_back({done.error().text, in_.ahead()});
    return std::move(fields_);
  }

 private:
  struct Level {
    std::string prefix;
    const char* outer_name;
  };

  std::string path() const { return levels_.empty() ? "/" : levels_.back().prefix + (name_ ? name_ : "") + "/"; }

  template <class Primitive, class... Arguments>
  void read(Primitive primitive, Arguments&... arguments) {
    const std::string_view before = in_.ahead();
    (in_.*primitive)(arguments...);
    if (in_.left() < before.size()) fields_.push_back({path(), before.substr(0, before.size() - in_.left())});
  }

  codec::Unpacker in_;
  std::vector<Level> levels_;
  std::vector<TracedField> fields_;
};

}  // namespace

std::vector<TracedField> trace_fields(const wire::MessageInfo& info, std::string_view body, std::uint16_t version) {
  Tracer tracer(body, version);
  info.describe(tracer, info.make().get());
  return tracer.finish();
}

}  // namespace flurm::interop
