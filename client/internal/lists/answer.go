package lists

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// Status is the result for one key.
type Status string

// The results for a key.
const (
	// Listed means that an entry has this key, under the list's rules.
	Listed Status = "listed"
	// Alike means that entries have a similar name, but none has the same.
	Alike Status = "alike"
	// NotListed means that the edition which the author signed has no entry for the key.
	NotListed Status = "not listed"
	// NotAsked means that nothing is known about the key.
	NotAsked Status = "not asked"
)

// The reasons of [NotAsked] that are particular to lists.
const (
	// ReasonInvalidKey means that the key is empty under its rule, or cannot be read.
	ReasonInvalidKey = "invalid_key"
	// ReasonRowChanged means that a node sent a row which does not have the digest that the author
	// signed. Asking about such keys again can tell that node their rows.
	ReasonRowChanged = "row_changed"
)

// Screening has the answers of one edition of a list to a series of keys.
type Screening struct {
	ListInfo

	// Time is when the keys were screened, by the client's clock, in the form of RFC 3339.
	Time string `json:"time"`
	// Threshold is the least similarity of the entries that the answers have.
	Threshold int `json:"threshold,omitempty"`
	// Answers has one answer for each key, in order.
	Answers []Answer `json:"answers"`
	// Way is [served.Asked] if rows were fetched privately, and [served.Downloaded] if this machine
	// has the whole table. It is empty if neither happened.
	Way string `json:"way,omitempty"`
	// Questions is the number of questions counted against the quota, including [base.Cost.Lost].
	Questions int       `json:"questions"`
	Cost      base.Cost `json:"cost"`
	// Signed are the nodes that checked the hint with which rows were fetched. If there is only one,
	// Alone says why.
	Signed []served.Signer `json:"signed,omitempty"`
	Alone  string          `json:"alone,omitempty"`
	// Traffic includes the download of the hint or the table, if this screening needed it.
	Traffic served.Traffic `json:"traffic"`
}

// Count returns the number of answers with a status.
func (s *Screening) Count(status Status) (n int) {
	for i := range s.Answers {
		if s.Answers[i].Status == status {
			n++
		}
	}
	return n
}

// Answer is the answer for one key. All of it is as secret as the key: no call to a node may
// depend on it.
type Answer struct {
	// Line is the line of the key's row; 0 for a key that is not from a table.
	Line int `json:"line,omitempty"`
	// Key has the caller's cells, one for each of [ListInfo.Keys].
	Key    []string `json:"key"`
	Status Status   `json:"status"`
	// Entries are the matching entries, the nearest first. More reports that the author's table had
	// more entries for the key than a list holds.
	Entries []Entry `json:"entries,omitzero"`
	More    bool    `json:"more,omitempty"`
	// MayBeListed reports that the status is [Alike], but that the name itself may be among the
	// entries that the list does not hold.
	MayBeListed bool `json:"may_be_listed,omitempty"`
	// Caveat is a reason to doubt the status [NotListed]: "single_word", "other_script",
	// "other_date", "near_match", "checksum" or "national_prefix". [Answer.Incomplete] describes
	// it.
	Caveat string `json:"caveat,omitempty"`
	// Err says why the key was not asked, Cause is its text, and Reason is a stable code such as
	// [ReasonInvalidKey], "seal_expired", "quota_used_up" or "member_absent".
	Err    error  `json:"-"`
	Cause  string `json:"cause,omitempty"`
	Reason string `json:"reason,omitempty"`
	// Columns are the other cells of the key's row, by their names. They stay on this machine.
	Columns map[string]string `json:"columns,omitempty"`
}

// Entry is an entry of a list. Its texts are the author's, and safe to print on a terminal.
type Entry struct {
	// Status is [Listed] or [Alike].
	Status Status `json:"status"`
	// Name is the listed name and Similarity its likeness to the key, from 0 to 100. Only lists with
	// the rule party, alike, phone or domain have them.
	Name       string `json:"name,omitempty"`
	Similarity int    `json:"similarity,omitempty"`
	// Date is the listed date, if the key has one beside other columns.
	Date string `json:"date,omitempty"`
	// Values has a text for each of [ListInfo.Values].
	Values map[string]string `json:"values,omitempty"`
}

// Describe returns an answer as text, such as "listed: fraud, 2024", with one string for each
// entry.
func (info *ListInfo) Describe(a *Answer) []string {
	if a.Status == NotAsked {
		return []string{string(NotAsked) + ": " + a.Cause}
	}
	var lines []string
	if len(a.Entries) == 0 {
		lines = []string{string(a.Status)}
	}
	for _, entry := range a.Entries {
		parts := []string{entry.Name, entry.Date}
		for _, column := range info.Values {
			parts = append(parts, entry.Values[column])
		}
		parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
		line := string(entry.Status)
		if len(parts) > 0 {
			line += ": " + strings.Join(parts, "; ")
		}
		lines = append(lines, line)
	}
	if note := a.Incomplete(); note != "" {
		lines = append(lines, note)
	}
	return lines
}

// Incomplete says which entries may be missing from the answer, or returns "".
func (a *Answer) Incomplete() string {
	switch {
	case a.MayBeListed:
		return "may be listed: more names are alike than the list holds for one key"
	case a.More:
		return "the key has further entries that the list does not hold"
	case a.Caveat == string(list.SingleWord):
		return "a single word does not find a person's full name"
	case a.Caveat == string(list.OtherScript):
		return "a name in this script does not find its spelling in Latin letters"
	case a.Caveat == string(list.OtherDate):
		return "an entry matches but for its date; ask without the date to see it"
	case a.Caveat == string(list.NearMatch):
		return "an entry is similar but below the threshold; the threshold 75 shows it"
	case a.Caveat == string(list.Checksum):
		return "the IBAN has wrong check digits; correct it, and remove any text after it"
	case a.Caveat == string(list.NationalPrefix):
		return "the number may have a national prefix, such as 15 in Argentina or 8 in Turkmenistan; " +
			"ask again in international form, without it"
	default:
		return ""
	}
}

// Refuse records why the key was not asked.
func (a *Answer) Refuse(reason string, err error) {
	a.Status, a.Reason, a.Err = NotAsked, reason, err
	cause := strings.TrimPrefix(err.Error(), base.ErrUsage.Error()+": ")
	a.Cause = base.Clean(strings.TrimPrefix(cause, base.ErrRefused.Error()+": "))
}

// set records the result of a search whose rows have been verified.
func (a *Answer) set(found *list.Answer, columns []string) {
	a.Status, a.More, a.Caveat = Status(found.Verdict), found.More, string(found.Caveat)
	a.MayBeListed = a.More && a.Status != Listed
	if a.Status != NotListed {
		a.Entries = make([]Entry, 0, len(found.Matches))
	}
	for _, match := range found.Matches {
		entry := Entry{
			Status: Status(match.Verdict), Name: base.Clean(match.Name), Date: base.Clean(match.Date),
		}
		if match.Name != "" {
			entry.Similarity = match.Similarity
		}
		if len(match.Values) > 0 {
			entry.Values = make(map[string]string)
		}
		for i, value := range match.Values[:min(len(match.Values), len(columns))] {
			entry.Values[columns[i]] = base.Clean(value)
		}
		a.Entries = append(a.Entries, entry)
	}
}
