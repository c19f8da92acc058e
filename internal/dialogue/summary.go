package dialogue

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// The names of the columns that a conversation has beside its text.
const (
	TimeColumn    = "time"
	SpeakerColumn = "speaker"
)

// FindSpeaker returns the index of the column that names the speakers of a table, or -1.
func FindSpeaker(columns []string) int {
	for _, name := range []string{
		SpeakerColumn, "sender", "sender name", "author", "from", "user", "user name", "person",
		"participant", "who", "role", "agent", "requester", "name", "Sprecher", "Absender", "話者",
		"送信者", "名前",
	} {
		i := slices.IndexFunc(columns, func(c string) bool { return ingest.SameColumn(c, name) })
		if i >= 0 {
			return i
		}
	}
	return -1
}

// A Speaker counts the messages of one name.
type Speaker struct {
	// Name is empty for messages without a speaker.
	Name     string `json:"speaker"`
	Messages int    `json:"messages"`
	// Labels counts the scored messages by their answer, and NotScored the others.
	Labels    map[string]int `json:"labels"`
	NotScored int            `json:"not_scored"`
}

// Ranked returns the speaker's labels, the most frequent first.
func (s *Speaker) Ranked() []string {
	return slices.SortedFunc(maps.Keys(s.Labels), func(a, b string) int {
		return cmp.Or(cmp.Compare(s.Labels[b], s.Labels[a]), cmp.Compare(a, b))
	})
}

// A Summary counts the answers to a conversation. The zero value is empty.
type Summary struct {
	// Speakers are in the order of their first messages.
	Speakers []*Speaker `json:"speakers"`
	// Warnings describe the parts of the file that may be misread.
	Warnings []string `json:"warnings,omitempty"`

	byName map[string]*Speaker
}

// Add counts a message, whose label is empty if it was not scored. A line with neither a speaker
// nor a label belongs to no one.
func (s *Summary) Add(name, label string) {
	if name == "" && label == "" {
		return
	}
	if s.byName == nil {
		s.byName = make(map[string]*Speaker)
	}

	speaker := s.byName[name]
	if speaker == nil {
		speaker = &Speaker{Name: name, Labels: make(map[string]int)}
		s.byName[name] = speaker
		s.Speakers = append(s.Speakers, speaker)
	}

	speaker.Messages++
	if label == "" {
		speaker.NotScored++
	} else {
		speaker.Labels[label]++
	}
}
