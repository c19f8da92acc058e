package design

import (
	"bytes"

	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/study"
)

// ReadFinal reads the file of a study that is about to be opened. It refuses one that still has the
// question of a draft.
func ReadFinal(path string) (*study.Study, error) {
	s, err := read(path, study.Parse)
	if err != nil {
		return nil, err
	}

	if bytes.Contains(s.File(), []byte(study.DraftQuestion)) {
		return nil, usage.Errorf("%s still says %q; edit it first, because an opened study cannot change",
			path, study.DraftQuestion)
	}
	return s, nil
}

// ReadRehearsal reads the file of a study of sites, which need not name the sites yet, and a table
// for each site. The options apply as [party.TableOptions.ForTable] says.
func ReadRehearsal(
	path string, tablePaths []string, o *party.TableOptions,
) (*study.Study, []*study.Table, error) {
	s, err := read(path, study.ParseDraft)
	if err != nil {
		return nil, nil, err
	}
	if s.People() {
		return nil, nil, usage.Errorf(
			"%s is a valid study of people, but only a study of sites can be rehearsed", path)
	}

	tables := make([]*study.Table, len(tablePaths))
	for i, name := range tablePaths {
		tables[i], err = party.ReadTableFile(name, o.ForTable(name, tablePaths), s.ReadTable)
		if err != nil {
			return nil, nil, err
		}
	}
	return s, tables, nil
}

func read(path string, parse func([]byte) (*study.Study, error)) (*study.Study, error) {
	file, err := userfile.Read(path, study.FileBytesMax)
	if err != nil {
		return nil, err
	}

	s, err := parse(file)
	if err != nil {
		return nil, usage.Errorf("%s: %w", path, err)
	}
	return s, nil
}
