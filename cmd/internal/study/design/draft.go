package design

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

// draftDays is the time from a draft to the end that it proposes.
const draftDays = 30

// NewDraft returns the draft of a study that is named after its file.
func NewDraft(path string, now time.Time) study.Draft {
	return study.Draft{
		Name: strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)),
		Ends: now.AddDate(0, 0, draftDays),
	}
}

// WriteLike writes to path a study of sites with the columns of an example table. It returns the
// columns that it has omitted, and notes for the owner.
func WriteLike(
	d study.Draft, path, example string, o *party.TableOptions,
) (omitted, notes []string, err error) {
	parsed, err := o.Parse()
	if err != nil {
		return nil, nil, err
	}

	table, err := os.Open(example)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	defer func() { _ = table.Close() }() // Nothing was written.

	d.Notice = func(note string) { notes = append(notes, note) }
	file, omitted, err := d.Like(table, parsed)
	if err != nil {
		// The notes say why each column was of no use.
		var reasons strings.Builder
		for _, note := range notes {
			reasons.WriteString("\n  " + display.Plain(note))
		}
		return nil, nil, usage.Errorf("%s: %w%s", example, err, &reasons)
	}

	if err := userfile.Create(path, file, 0o644); err != nil {
		return nil, nil, err
	}
	return omitted, notes, nil
}

// A Poll is the draft of a study of people, with the list of its members.
type Poll struct {
	file, list []byte
}

// NewPoll drafts a study for the members in an issuer's list. If aggregators is nil, the owner has
// to add them to the file.
func NewPoll(d study.Draft, listPath string, aggregators []string) (*Poll, error) {
	data, err := userfile.Read(listPath, int64(credential.ListBytesMax))
	if err != nil {
		return nil, err
	}

	list, err := credential.ParseList(data)
	if err != nil {
		return nil, usage.Errorf("%s: %w", listPath, err)
	}
	if list.Len() < study.PeopleMin {
		return nil, usage.Errorf("a study needs %d members, but %s has %d",
			study.PeopleMin, listPath, list.Len())
	}

	file := d.Poll(list.Issuer(), list.Digest(), list.Len(), aggregators)
	if aggregators != nil {
		if _, err := study.Parse(file); err != nil {
			return nil, usage.Errorf("--aggregator: the draft would be invalid: %w", err)
		}
	}
	return &Poll{file: file, list: data}, nil
}

// Write writes the draft to path. It keeps the list in the owner's home directory, so that the
// opening can check the edited file against it.
func (p *Poll) Write(home, path string) error {
	if err := party.CacheList(home, p.list); err != nil {
		return err
	}
	return userfile.Create(path, p.file, 0o644)
}
