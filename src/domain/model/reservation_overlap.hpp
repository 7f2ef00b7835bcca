// model/reservation_overlap.hpp — overlap of reservations, including a first occurrence that is off their pattern.
#pragma once
#include "model/reservation.hpp"

namespace flurm::model {

/// A WEEKDAY or WEEKEND reservation can begin on any day. These extend meet() and clash() by that occurrence.
bool ever_meet(const Reservation& made, const Reservation& other, TimeS now);
bool ever_clash(const Reservation& made, const Reservation& other, TimeS now);

}  // namespace flurm::model
