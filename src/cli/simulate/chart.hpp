// cli/simulate/chart.hpp — line and bar charts as inline SVG.
#pragma once
#include <string>
#include <vector>

namespace flurm::cli {

/// Series N has the CSS class "seriesN".
struct Chart {
  struct Series {
    std::string name;
    std::vector<double> values;  ///< not negative
  };

  std::string title;
  std::vector<std::string> labels;  ///< at the centers of equal parts of the x axis
  std::vector<Series> series;
  bool has_bars = false;  ///< with one value per label
};

std::string as_html(const Chart& chart);

}  // namespace flurm::cli
