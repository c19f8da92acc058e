package state

import (
	"maps"

	"github.com/cerberus-host/cerberus/abi"
)

// seatRow is one kind of seats at a Brain.
type seatRow struct {
	brain abi.BrainID
	// validators tells the seats of validators from those of miners.
	validators bool
}

// seats is how many nodes the row has room for.
func (r seatRow) seats() int {
	if r.validators {
		return ValidatorsPerBrainMax
	}
	return MinersPerBrainMax
}

// seatTable lists who has a seat in a row, with the log time of its last use.
//
// A node has a seat at each Brain that it works for, as miner, as validator or as both. It takes
// one with its first lease or verdict, implicitly. When all are taken, the least recently used seat
// is reassigned if it has been idle for [SeatIdleMS].
type seatTable map[seatRow]map[abi.Address]int64

func (t seatTable) clone() seatTable {
	c := make(seatTable, len(t))
	for row, seats := range t {
		c[row] = maps.Clone(seats)
	}
	return c
}

// count is how many seats are taken in all rows.
func (t seatTable) count() int {
	n := 0
	for _, seats := range t {
		n += len(seats)
	}
	return n
}

// use gives an address a seat, or renews its seat.
func (t seatTable) use(row seatRow, who abi.Address, nowMS int64) {
	if t[row] == nil {
		t[row] = map[abi.Address]int64{}
	}
	t[row][who] = nowMS
}

func (t seatTable) drop(row seatRow, who abi.Address) {
	if delete(t[row], who); len(t[row]) == 0 {
		delete(t, row)
	}
}

// findSeat reports whether an address has a seat in a row or could take one. from is the holder to
// evict, or zero if no eviction is needed.
func (s *State) findSeat(row seatRow, who abi.Address) (from abi.Address, ok bool) {
	seats := s.seats[row]
	if _, has := seats[who]; has || len(seats) < row.seats() || s.alone() || s.isPool(who) {
		return from, true
	}
	oldest := s.nowMS
	for holder, used := range seats {
		if used < oldest || (used == oldest && compareAddresses(holder, from) < 0) {
			from, oldest = holder, used
		}
	}
	return from, s.nowMS-oldest >= SeatIdleMS
}

// needSeat refuses an address for which a Brain has no seat.
func (s *State) needSeat(row seatRow, who abi.Address) *Error {
	if _, ok := s.findSeat(row, who); !ok {
		return refuse(CodeSeatLimit, "", "all %d seats at slot %d are in use", row.seats(), row.brain)
	}
	return nil
}

// takeSeat records that an address works for a Brain now. A seat must be available.
func (s *State) takeSeat(row seatRow, who abi.Address) {
	if s.alone() || s.isPool(who) {
		return
	}
	if from, _ := s.findSeat(row, who); !from.IsZero() {
		s.seats.drop(row, from)
	}
	s.seats.use(row, who, s.nowMS)
}

// keepSeat renews a seat, if it is still there.
func (s *State) keepSeat(row seatRow, who abi.Address) {
	if _, has := s.seats[row][who]; has {
		s.seats.use(row, who, s.nowMS)
	}
}

// dropSeats frees the seats that an address has as a miner or as a validator.
func (s *State) dropSeats(who abi.Address, validators bool) {
	for row := range s.seats {
		if row.validators == validators {
			s.seats.drop(row, who)
		}
	}
}
