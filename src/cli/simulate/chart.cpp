// cli/simulate/chart.cpp — see chart.hpp.
#include "cli/simulate/chart.hpp"

#include <algorithm>
#include <cmath>

#include "cli/simulate/document.hpp"

namespace flurm::cli {
namespace {

constexpr double kPlotLeft = 48, kPlotWidth = 444, kPlotBottom = 190, kPlotHeight = 180;
constexpr int kGridLines = 4;

/// The smallest round number that the grid can end at.
double axis_top(const Chart& chart) {
  double most = 1;
  for (const Chart::Series& series : chart.series)
    for (const double value : series.values) most = std::max(most, value * 0.999);
  const double unit = kGridLines * std::pow(10, std::floor(std::log10(most / kGridLines)));
  for (const double factor : {1.0, 1.5, 2.0, 2.5, 5.0})
    if (factor * unit >= most) return factor * unit;
  return 10 * unit;
}

double center_x(std::size_t index, std::size_t count) {
  return kPlotLeft + kPlotWidth * (static_cast<double>(index) + 0.5) / static_cast<double>(count);
}

std::string draw_axes(const Chart& chart, double top) {
  std::string out;
  for (int line = 0; line <= kGridLines; ++line)
    out += fmt::format("<path d='M{0} {1}h{2}'/><text x='{0}' y='{1}' dx='-6' dy='4' text-anchor='end'>{3:g}</text>",
                       kPlotLeft, kPlotBottom - kPlotHeight * line / kGridLines, kPlotWidth, top * line / kGridLines);
  for (std::size_t i = 0; i < chart.labels.size(); ++i)
    out += fmt::format("<path d='M{0:.1f} {1}v4'/><text x='{0:.1f}' y='{1}' dy='18' text-anchor='middle'>{2}</text>",
                       center_x(i, chart.labels.size()), kPlotBottom, html_escaped(chart.labels[i]));
  return out;
}

std::string draw_line(const std::vector<double>& values, double top) {
  std::string points;
  for (std::size_t i = 0; i < values.size(); ++i)
    points += fmt::format("{:.1f},{:.1f} ", center_x(i, values.size()), kPlotBottom - kPlotHeight * values[i] / top);
  return fmt::format("<polyline points='{}'/>", points);
}

std::string draw_bars(const Chart& chart, std::size_t index, double top) {
  const auto& [name, values] = chart.series[index];
  const double group_width = 0.7 * kPlotWidth / static_cast<double>(values.size());
  const double width = group_width / static_cast<double>(chart.series.size());
  std::string out;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const double height = kPlotHeight * values[i] / top;
    out += fmt::format("<rect x='{:.1f}' y='{:.1f}' width='{:.1f}' height='{:.1f}'><title>{}: {:.1f}</title></rect>",
                       center_x(i, values.size()) - group_width / 2 + width * static_cast<double>(index),
                       kPlotBottom - height, width - 1, height, html_escaped(name), values[i]);
  }
  return out;
}

}  // namespace

std::string as_html(const Chart& chart) {
  const double top = axis_top(chart);
  std::string drawing = draw_axes(chart, top), legend;
  for (std::size_t i = 0; i < chart.series.size(); ++i) {
    drawing += fmt::format("\n<g class='series{}'>{}</g>", i,
                           chart.has_bars ? draw_bars(chart, i, top) : draw_line(chart.series[i].values, top));
    legend += fmt::format("<span class='series{}'>&#9632; {}</span> ", i, html_escaped(chart.series[i].name));
  }
  return fmt::format(
      "<section><h2>{0}</h2><svg viewBox='0 0 500 215' role='img' aria-label='{0}'>{1}</svg>"
      "<p class=legend>{2}</p></section>\n",
      html_escaped(chart.title), drawing, legend);
}

}  // namespace flurm::cli
