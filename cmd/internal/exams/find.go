package exams

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// List returns the exams with a name and an examiner. Zero values match all, but a name that
// matches none is an error.
func List(
	ctx context.Context, c *client.Client, name string, examiner abi.Address,
) ([]admin.Exam, error) {
	list, err := matching(ctx, c, name, examiner)
	if err != nil {
		return nil, err
	}
	if len(list) == 0 && name != "" {
		return nil, notFound(name, examiner)
	}
	return list, nil
}

// Find returns the only exam with a name. The zero address matches any examiner.
func Find(
	ctx context.Context, c *client.Client, name string, examiner abi.Address,
) (*admin.Exam, error) {
	list, err := matching(ctx, c, name, examiner)
	switch {
	case err != nil:
		return nil, err
	case len(list) == 0 || name == "":
		return nil, notFound(name, examiner)
	case len(list) > 1:
		return nil, usage.Errorf("%d examiners have an exam %s; choose one with --examiner",
			len(list), name)
	}
	return &list[0], nil
}

func matching(
	ctx context.Context, c *client.Client, name string, examiner abi.Address,
) ([]admin.Exam, error) {
	list, err := admin.New(c).Exams(ctx)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(list, func(e admin.Exam) bool {
		return name != "" && e.Name != name || !examiner.IsZero() && e.Examiner != examiner
	}), nil
}

func notFound(name string, examiner abi.Address) error {
	owner := "the cluster"
	if !examiner.IsZero() {
		owner = examiner.String()
	}
	return usage.Errorf("%s has no exam %.80q; `cerberus exam show` lists all", owner, name)
}
