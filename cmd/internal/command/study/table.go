package study

import (
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/study"
)

// withReader reads a study file.
func readStudy(path string) (*study.Study, error) { return readStudyWith(study.Parse, path) }

func readStudyWith(parse func([]byte) (*study.Study, error), path string) (*study.Study, error) {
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
