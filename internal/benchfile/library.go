package benchfile

import (
	"fmt"
	"time"
)

// Library is what it costs to search and read a collection of texts of one size under encryption.
type Library struct {
	Passages int `json:"passages"`
	// Encoder names the sentence encoder of the questions; it is empty for the built-in embedding.
	Encoder string `json:"encoder,omitempty"`
	// Rows hold the texts, RowBytes deflated bytes each.
	Rows     int `json:"rows"`
	RowBytes int `json:"row_bytes"`
	// SearchMS and FetchMS are the processor time of a node for a search and for the fetch of a
	// question's rows.
	SearchMS float64 `json:"search_ms"`
	FetchMS  float64 `json:"fetch_ms"`
	// QuestionMS is the median time from a question to passages, QuestionLeastMS the least, with
	// client and nodes on this machine. QuestionWorkMS is the processor time of all of them.
	QuestionMS      float64 `json:"question_ms"`
	QuestionLeastMS float64 `json:"question_least_ms"`
	QuestionWorkMS  float64 `json:"question_work_ms"`
	// Nodes is how many answered the client; 0 if the steps of a question were measured one by one.
	Nodes int `json:"nodes"`
	// SearchSent and SearchReceived are bytes of a search at two nodes; the others are those of a
	// whole question, and of what the client fetches once for all of them.
	SearchSent       int64 `json:"search_sent"`
	SearchReceived   int64 `json:"search_received"`
	QuestionSent     int64 `json:"question_sent"`
	QuestionReceived int64 `json:"question_received"`
	OnceReceived     int64 `json:"once_received"`
	// MemoryBytes are what a node has in memory for the collection.
	MemoryBytes int64 `json:"memory_bytes"`
	// BuildS and LoadS are seconds of processor time: of the author to make the collection of its
	// passages, 0 if it was not made, and of a node to load it.
	BuildS float64 `json:"build_s"`
	LoadS  float64 `json:"load_s"`
	// BestTen is the share of the best ten passages in the clear that an encrypted search finds.
	BestTen float64 `json:"best_ten"`
	// Asked are the bounds that the project sets itself; empty for none.
	Asked string `json:"asked"`
}

// String is the size with the times that matter most.
func (l Library) String() string {
	return fmt.Sprintf("%s: search %.3g ms, question %.3g ms", l.name(), l.SearchMS, l.QuestionMS)
}

func (l Library) name() string { return fmt.Sprintf("%d passages", l.Passages) }

func (l Library) cells() []string {
	built := ""
	if l.BuildS > 0 {
		built = fmt.Sprintf("built in %.3g s", l.BuildS)
	}
	return []string{
		l.name(), fmt.Sprintf("%d rows of %s", l.Rows, kilobytes(int64(l.RowBytes))),
		fmt.Sprintf("search %.3g ms", l.SearchMS),
		fmt.Sprintf("fetch %.3g ms", l.FetchMS),
		fmt.Sprintf("question %.3g ms (least %.3g, work %.3g)", l.QuestionMS, l.QuestionLeastMS,
			l.QuestionWorkMS),
		"search sends " + kilobytes(l.SearchSent) + ", receives " + kilobytes(l.SearchReceived),
		"question " + kilobytes(l.QuestionSent) + ", " + kilobytes(l.QuestionReceived),
		"once " + kilobytes(l.OnceReceived), "memory " + kilobytes(l.MemoryBytes), built,
		fmt.Sprintf("loaded in %.3g s", l.LoadS),
		fmt.Sprintf("%.1f %% of the best ten", 100*l.BestTen), l.Asked,
	}
}

func (l Library) rounded() Library {
	for _, v := range []*float64{
		&l.SearchMS, &l.FetchMS, &l.QuestionMS, &l.QuestionLeastMS, &l.QuestionWorkMS, &l.BuildS,
		&l.LoadS, &l.BestTen,
	} {
		*v = rounded(*v)
	}
	return l
}

// kilobytes shows a number of bytes.
func kilobytes(n int64) string { return fmt.Sprintf("%d KB", (n+500)/1000) }

// NewLibraries begins the table of an area that measures collections of texts.
func NewLibraries(area string, now time.Time) *Table[Library] { return begin[Library](area, now) }
