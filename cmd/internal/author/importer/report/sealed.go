package report

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

// Sealed describes the information that the module and the answers of a sealed Brain reveal.
type Sealed struct {
	// An answer has Numbers numbers of AnswerBits bits each, and Bits in all.
	AnswerBits int `json:"answer_bits"`
	Numbers    int `json:"numbers"`
	Bits       int `json:"bits"`
	// Rounding is the most that rounding changes a score, such as a logit, in the score's unit.
	Rounding float64 `json:"rounding"`
	// Exact reports that the Brain computes trees with their own thresholds. Rounding then bounds
	// the whole error of a score.
	Exact bool `json:"exact"`
	// Error is 0 unless clients project their rows. It is then the stated error of a score, with
	// the rounding, for a row at the centre. A typical row has 2.5 times as much.
	Error float64 `json:"error,omitempty"`
	// BlockRowsMin is the number of rows from which clients of an exact Brain ask for a block.
	BlockRowsMin int `json:"block_rows_min,omitempty"`
	// LongRowsMin is the same for a long block.
	LongRowsMin int `json:"long_rows_min,omitempty"`
	// LongRemedy is nil unless exact trees have no long block, and a change would give them one.
	LongRemedy *Remedy `json:"long_remedy,omitempty"`
	// LargestError is the largest error of an answer's number in all rows of the import. StatedError
	// is the largest that their answers state, if that covers the difference from the model.
	LargestError float64 `json:"largest_error"`
	StatedError  float64 `json:"stated_error,omitempty"`
	// Moved is the number of thresholds that [spec.Options.RoundCuts] has moved.
	Moved int `json:"moved_thresholds,omitempty"`
	// Estimates are the costs of one row, a thousand and a million, and Options could lower them.
	Estimates []Estimate `json:"estimates"`
	Options   []Option   `json:"options,omitempty"`
	// Corners is the largest error of a network's scores at some corners of the columns' ranges, as a
	// share of the largest score there. The polynomials are fitted to the rows, which lie far inside.
	Corners float64 `json:"corners,omitempty"`
	// Public lists the properties of the model that the module shows.
	Public []string `json:"public"`
	// Linear reports that the scores are linear in the client's vector. CopyAnswers is then enough to
	// solve for the weights. For other models it is the order of magnitude at which a model that is
	// trained on the answers gives most of the same labels: one answer for each leaf or weight.
	Linear      bool `json:"linear"`
	CopyAnswers int  `json:"copy_answers"`
	// Reasons is nil unless the answers have reasons.
	Reasons *Reasons `json:"reasons,omitempty"`
	// Garbled is nil for trees on a grid, and for other models than trees.
	Garbled *sealing.Garbling `json:"garbled,omitempty"`
}

// An Estimate is the predicted cost of scoring a table with a sealed Brain.
type Estimate struct {
	Rows int `json:"rows"`
	// Plan is the Plan that answers most of the rows.
	Plan sealing.Kind `json:"plan"`
	// RunUS is the time of a member, and EncryptUS that of the client, on one core each.
	RunUS     int64 `json:"run_us"`
	EncryptUS int64 `json:"encrypt_us"`
	// UploadBytes excludes the keys.
	UploadBytes   int64 `json:"upload_bytes"`
	DownloadBytes int64 `json:"download_bytes"`
	// MemoryBytes is the memory of a member.
	MemoryBytes int64 `json:"memory_bytes"`
}

// An Option is a way to make the long blocks of exact trees cheaper.
type Option struct {
	Name string `json:"name"`
	// Effect describes the option's accuracy and the facts that it reveals.
	Effect string `json:"effect"`
	// RunUS and UploadBytes are those of a million rows in long blocks, or 0 if these do not fit.
	RunUS       int64 `json:"run_us"`
	UploadBytes int64 `json:"upload_bytes"`
}

// A Remedy is a change after which exact trees get long blocks. Fields that are 0 need no change.
type Remedy struct {
	// RoundCuts is the [spec.Options.RoundCuts] for the import.
	RoundCuts int `json:"round_cuts,omitempty"`
	// MaxDepth and Trees are the depth and the number of trees to train.
	MaxDepth int `json:"max_depth,omitempty"`
	Trees    int `json:"trees,omitempty"`
}

// Roughly rounds a count down to one significant digit.
func Roughly(n int) int {
	unit := int(math.Pow10(len(strconv.Itoa(n)) - 1))
	return max(1, n/unit*unit)
}

// decisionText writes the first lines of a sealed Brain's report: its accuracy and its costs.
func (r *Report) decisionText(line func(label, format string, args ...any)) {
	s := r.Sealed
	text := "approximate"
	if s.Exact {
		text = "exact"
	} else if s.Error > 0 {
		text = "each with its own stated error"
	}
	if len(r.All.Numbers) > 0 {
		text += fmt.Sprintf("; the largest simulated error in %d rows is %s", r.All.Rows,
			show.Brief(s.LargestError))
	}

	if s.StatedError > 0 && (s.Exact || s.Error > 0) {
		text += ", and the largest stated one " + show.Brief(s.StatedError)
	}

	line("answers", "%s", text)
	const cells = "%-9s %-9s %-9s %-9s %s"
	line("rows", cells, "member", "client", "upload", "download", "member's memory")
	for _, e := range s.Estimates {
		line(strings.ReplaceAll(strconv.Itoa(e.Rows), "000", ",000"), cells, show.Duration(e.RunUS),
			show.Duration(e.EncryptUS), show.Bytes(e.UploadBytes), show.Bytes(e.DownloadBytes),
			show.Bytes(e.MemoryBytes))
	}

	keys, flags, long := r.memberNeeds()
	if long != "" {
		flags += ", and " + long + " for long blocks"
	}

	line("costs", "are for one core, without compilation and up to %s of keys; a member needs %s",
		show.Bytes(keys), flags)
	if r.Long != nil && s.LongRowsMin <= r.Long.Rows {
		line("long blocks", "answer up to %d rows at once, in tables of at least %d",
			r.Long.Rows, s.LongRowsMin)
	}

	for _, o := range s.Options {
		cost := "still no long block"
		if o.UploadBytes > 0 {
			cost = fmt.Sprintf("a million rows in %s and %s", show.Duration(o.RunUS),
				show.Bytes(o.UploadBytes))
		}
		line("option", "%s: %s; %s", o.Name, cost, o.Effect)
	}
}

// memberNeeds returns the bytes of a client's keys, and a member's flag for its memory. long is
// another flag, if long blocks need it.
func (r *Report) memberNeeds() (keys int64, memory, long string) {
	keys, setting := r.Costs.KeyBytes, r.Costs.MemberBytes
	if r.Block != nil {
		keys, setting = max(keys, r.Block.KeyBytes), max(setting, r.Block.MemberBytes)
	}

	if r.Long != nil && r.Long.MemberBytes > setting {
		long = fmt.Sprintf("--seal-memory-bytes %dMB", r.Long.MemoryBytes/1e6)
	}
	return keys, "--memory-bytes " + strings.ReplaceAll(show.Bytes(setting), " ", ""), long
}

func (r *Sealed) cornersText() string {
	return fmt.Sprintf("of the ranges, far from the rows: scores are off by up to %s of the largest",
		show.Percent(math.Ceil(1000*r.Corners)/1000))
}

// TypicalSquares is a typical row's sum of squares, to which the projection adds 1.
const TypicalSquares = 5

// text writes the lines of a report that only a sealed Brain has.
func (r *Sealed) text(line func(label, format string, args ...any)) {
	if r.Corners > 0 {
		line("corners", "%s", r.cornersText())
	}
	if r.Reasons != nil {
		r.Reasons.text(line)
	}

	line("public", "%s", strings.Join(r.Public, "; "))
	for _, text := range r.Garbled.Lines() {
		line("garbling", "%s", text)
	}

	effect := "rounding changes a score by at most " + show.Brief(r.Rounding)
	if r.Exact {
		effect = "rounding and noise change a raw score, such as a logit, by at most " +
			show.Brief(r.Rounding)
	} else if r.Error > 0 {
		effect = fmt.Sprintf("the stated error of a score is %s for a typical row, and grows with a "+
			"row's distance from the others", show.Brief(r.Error*math.Sqrt(TypicalSquares+1)))
	}

	line("an answer", "%s of %d bits; %s", show.Count(r.Numbers, "number"), r.AnswerBits, effect)
	if r.Linear {
		line("a copy", "takes about %d answers, because the model is linear or additive; a seal cannot "+
			"keep it from an account with that quota", r.CopyAnswers)
		return
	}

	line("the seal", "keeps the exact model from clients, and counts its use")
	line("imitation", "roughly %d answers train a model with most of the same labels, and fewer for "+
		"an easy task or a dishonest client; as with any scoring API, forbid that by contract",
		r.CopyAnswers)
}
