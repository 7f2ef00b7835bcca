// http_api/mail_report.hpp — `flurm explain`'s report as the body of a mail about a job's end or requeue.
#pragma once
#include <cstdint>
#include <memory>

#include "handlers/context/controller.hpp"

namespace flurm::api {

/// `record` is the job at the `event`, a mail_bit. Called on the loop's thread, it returns the work for another one.
/// The report has what the job's owner may see. It asks neither the scheduler, nor nodes, nor accounting.
ctld::ControllerContext::MailReport mail_report(const ctld::Controller& controller,
                                                std::shared_ptr<const model::Job> record, std::uint16_t event);

}  // namespace flurm::api
