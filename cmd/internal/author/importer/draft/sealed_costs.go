package draft

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

// The times of the work around the engine and the encryption on the reference machine, which
// [estimate.Speed] converts to the author's. Both sides also hash each uploaded byte twice.
const (
	// A member stores and reads each uploaded byte, and blinds each downloaded one.
	storeNS, blindNS = 8, 80
	// A client sends each uploaded byte, and opens each downloaded one.
	sendNS, openNS = 3, 45
	// It reads, encodes and decodes each row, and for exact trees computes each key.
	rowUS, columnUS = 300, 20
)

// MemberUS returns a member's time for some traffic.
func MemberUS(speed estimate.Speed, upload, download int64) int64 {
	return speed.Microseconds(2*upload, storeNS*upload+blindNS*download)
}

// clientUS returns a client's time for some traffic and rows, without the encryption.
func clientUS(speed estimate.Speed, e report.Estimate, columns int) int64 {
	rows := int64(e.Rows) * int64(rowUS+columnUS*columns)
	return speed.Microseconds(2*e.UploadBytes, sendNS*e.UploadBytes+openNS*e.DownloadBytes+1000*rows)
}

// AddPlan adds a Plan to a sealed draft, and completes its costs. Plans must be added in the order
// of [sealing.CheckKinds].
func (d *Draft) AddPlan(p *sealing.Plan, costs *spec.Costs) {
	r := d.Report
	kind := sealing.KindOf(p.Face)
	costs.MemoryBytes, costs.MemberBytes = p.Memory()
	costs.Rows, costs.DownloadBytes = p.Scheme.Rows(), int64(p.Scheme.AnswerBytes())
	costs.ProvenBits = 0
	costs.ProveUS = 0
	if d.Faces == nil {
		d.rounding, r.Costs = p.Scheme, *costs
	}

	d.Faces, r.Plans = append(d.Faces, p.Face), append(r.Plans, kind)
	switch kind {
	case sealing.Row:
		d.Module.Row = p.Face
	case sealing.Block:
		d.Module.Block = p.Face
		r.Block = costs
	case sealing.Long:
		d.Module.Long = p.Face
		r.Long = costs
	}
}

// SummariseSeal adds the largest errors and the estimates to the report of an examined draft.
// results has the node's results for each row, or nil for a refused one.
func (d *Draft) SummariseSeal(results []map[string][]float64, speed estimate.Speed) error {
	s := d.Report.Sealed
	s.Estimates = []report.Estimate{
		d.estimate(1, speed), d.estimate(1000, speed), d.estimate(Million, speed),
	}
	for _, n := range d.Report.All.Numbers {
		s.LargestError = max(s.LargestError, n.Largest)
	}

	refused := func(r map[string][]float64) bool { return r == nil }
	return d.stateErrors(slices.DeleteFunc(results, refused))
}

// estimate returns the cost of a table. Like a client, it fills the largest blocks first, and gives
// the rest a block of its own only if it has enough rows.
func (d *Draft) estimate(rows int, speed estimate.Speed) report.Estimate {
	r := d.Report
	e := report.Estimate{Rows: rows}
	for i, kind := range slices.Backward(r.Plans) {
		c := &r.Costs
		least := 1
		switch {
		case kind == sealing.Long:
			c, least = r.Long, d.Module.LongRowsMin()
		case i > 0:
			c, least = r.Block, d.Module.RowsMin(r.Block.Rows)
		}

		size := max(1, c.Rows)
		if rows < least || least > size {
			continue
		}

		calls := int64((rows-least)/size + 1)
		asked := min(rows, int(calls)*size)
		rows -= asked
		e.Plan, e.MemoryBytes = cmp.Or(e.Plan, kind), max(e.MemoryBytes, c.MemoryBytes)
		e.RunUS += calls * c.RunUS
		e.EncryptUS += calls * c.EncryptUS
		e.UploadBytes += calls * c.UploadBytes
		e.DownloadBytes += c.DownloadBytes * int64(asked) / int64(size)
	}

	columns := 0
	if shape := d.Faces[0].Forest; shape != nil {
		columns = len(shape.Columns)
	}
	e.RunUS += MemberUS(speed, e.UploadBytes, e.DownloadBytes)
	e.EncryptUS += clientUS(speed, e, columns)
	return e
}

// Million is the number of rows in the largest table whose costs a report estimates.
const Million = 1_000_000
