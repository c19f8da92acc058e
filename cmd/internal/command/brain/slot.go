package brain

import (
	"encoding/hex"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// slotRow is what a cluster says of a slot beside its versions.
type slotRow struct {
	// Price is what a run costs, in units; absent if it costs nothing.
	Price string `json:"price,omitempty"`
	// Miners and Validators count the nodes that have a seat at the Brain.
	Miners     uint32 `json:"miners,omitempty"`
	Validators uint32 `json:"validators,omitempty"`
	// Licence is absent where a slot takes none.
	Licence *licenceRow `json:"licence,omitempty"`
}

// licenceRow is who owns a slot.
type licenceRow struct {
	Owner string `json:"owner"`
	// Route is burn, stake or granted.
	Route string `json:"route"`
	Paid  string `json:"paid"`
	Since string `json:"since"`
	// LockedUntil is when a staked licence can be given back.
	LockedUntil string `json:"locked_until,omitempty"`
	// NoticeEnds is when the licence can be reclaimed unless it is used.
	NoticeEnds time.Time `json:"notice_ends,omitzero"`

	lockedUntil time.Time
}

func newSlotRow(b *cerberusv1.Brain) slotRow {
	r := slotRow{Price: b.GetPrice(), Miners: b.GetMiners(), Validators: b.GetValidators()}
	if l := b.GetLicence(); l != nil {
		r.Licence = &licenceRow{
			Owner: "0x" + hex.EncodeToString(l.GetOwner()), Route: l.GetRoute(), Paid: l.GetPaid(),
			Since: time.UnixMilli(l.GetSinceMs()).UTC().Format(time.RFC3339),
		}
		if ms := l.GetNoticeEndsMs(); ms > 0 {
			r.Licence.NoticeEnds = time.UnixMilli(ms).UTC()
		}
		if ms := l.GetLockedUntilMs(); ms > 0 {
			r.Licence.lockedUntil = time.UnixMilli(ms)
			r.Licence.LockedUntil = time.UnixMilli(ms).UTC().Format(time.RFC3339)
		}
	}
	return r
}

func (l *licenceRow) owner() string {
	if l == nil {
		return ""
	}
	return l.Owner
}

// text says how the owner got the licence, and until when it is binding.
func (l *licenceRow) text() string {
	switch {
	case l == nil:
		return ""
	case !l.NoticeEnds.IsZero():
		return "idle, with notice until " + display.Day(l.NoticeEnds)
	case l.lockedUntil.After(time.Now()):
		return "staked until " + display.Day(l.lockedUntil)
	}
	switch l.Route {
	case "burn":
		return "burnt"
	case "stake":
		return "staked"
	}
	return l.Route
}
