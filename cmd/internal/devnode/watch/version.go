package watch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

// rowsFile is the table that every version must pass, if the directory has it.
const rowsFile = "rows.csv"

// A version is one state of the sources, as far as it could be built and checked.
type version struct {
	report Report
	// file is the path of the module. The next build replaces it.
	file    string
	answers []answer
}

// prepare builds and checks the directory. The result's report has a problem if either failed.
func prepare(ctx context.Context, cfg Config) *version {
	v := new(version)

	err := v.build(ctx, cfg)
	if err == nil {
		err = v.check(ctx, cfg)
	}
	if err != nil {
		v.report.Problem = err.Error()
	}
	return v
}

func (v *version) build(ctx context.Context, cfg Config) error {
	if _, err := os.Stat(cfg.Dir); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s is gone; it will be built when it is back", cfg.Dir)
	}

	// Only the check that follows this build can use its machine code.
	if err := os.RemoveAll(codeCache(cfg)); err != nil {
		return err
	}

	built, err := toolchain.Build(ctx, toolchain.BuildOptions{
		Dir: cfg.Dir, Out: filepath.Join(cfg.Scratch, "watched.wasm"), Compiler: cfg.Compiler,
		CargoTarget: filepath.Join(cfg.Scratch, "target"), CodeCache: codeCache(cfg),
	})
	if err != nil {
		return err
	}

	v.file = built.ModulePath
	v.report.Brain = Brain{Name: built.Name, Module: built.Module, Sealed: built.Sealed}
	v.report.Warnings, v.report.Notes = built.Warnings, built.Notes
	v.report.Accuracy, v.report.Tables = built.Accuracy, built.Tables
	return nil
}

func codeCache(cfg Config) string { return filepath.Join(cfg.Scratch, "code") }

// check runs the checks of a node, and the directory's rows or else the Brain's examples.
func (v *version) check(ctx context.Context, cfg Config) (err error) {
	r := &v.report
	options := toolchain.CheckOptions{
		Module: v.file, Compiler: cfg.Compiler, CodeCache: codeCache(cfg),
		Data: filepath.Join(cfg.Dir, rowsFile), LabelOptional: true,
		OnPlan: func(s toolchain.Summary) { r.Plans = append(r.Plans, s) },
	}

	_, err = os.Lstat(options.Data)
	hasRows := !errors.Is(err, fs.ErrNotExist)
	if !hasRows {
		if options.Data, err = writeExample(v.file, cfg.Scratch); err != nil {
			return err
		}
	}

	options.OnRow = func(line int, request []byte, s *toolchain.Sample) {
		a := s.Answer
		row := fmt.Sprintf("%s:%d", rowsFile, line)
		if !hasRows {
			row = "example"
		}
		v.answers = append(v.answers, answer{row: row, request: string(request), text: answerText(a)})
		if r.Request == "" && a != nil {
			r.Request = string(request)
		}
	}

	checked, err := toolchain.Check(ctx, options)
	if err != nil {
		return err
	}

	r.Version = checked.Version
	for _, warning := range checked.Warnings {
		r.warn(warning)
	}
	if checked.Refused {
		return refusal(checked.Reasons)
	}

	if !hasRows {
		v.addSamples(checked)
		return nil
	}

	r.Table = checked.Table
	if r.Table.Failed > 0 {
		return fmt.Errorf("%d of the %d rows of %s failed", r.Table.Failed, r.Table.Rows, rowsFile)
	}
	return nil
}

// addSamples adds the answers to the requests that the check made up. A Brain may rightly refuse
// those, or an incomplete example, so a missing answer is only a warning.
func (v *version) addSamples(checked *toolchain.CheckReport) {
	if checked.Table != nil {
		for _, failure := range checked.Table.Failures {
			v.report.warn("the example has no answer: " + failure.Problem)
		}
	}

	for _, p := range checked.Plans {
		row := strings.TrimSpace("made-up request " + p.Args)
		if slices.ContainsFunc(v.answers, func(a answer) bool { return a.row == row }) {
			continue // A sealed Brain has several Plans for the same arguments.
		}

		v.answers = append(v.answers, answer{row: row, request: row, text: answerText(p.Sample.Answer)})
		if p.Sample.Answer == nil {
			v.report.warn("a " + row + " has no answer: " + p.Sample.Problem)
		}
	}
}

func refusal(reasons []toolchain.Reason) error {
	var b strings.Builder
	for _, r := range reasons {
		fmt.Fprintf(&b, "\n%s: %s\nfix: %s", r.Reason, r.Problem, r.Fix)
		if r.Log != "" {
			fmt.Fprintf(&b, "\n%s", strings.TrimSpace(r.Log))
		}
	}
	return fmt.Errorf("a node would refuse the module:%s", &b)
}

// install makes the node run a version, and moves the client's pin to it.
func install(ctx context.Context, cfg Config, v *version) error {
	if v.report.Sealed {
		return seller.WithLock(ctx, cfg.Home, func() {}, func() error { return publishSeal(ctx, cfg, v) })
	}

	_, err := modules.Install(ctx, cfg.Client, v.file, "", 0, modules.Previous{Withdraw: true})
	return err
}

// withdraw takes a version out of service, which frees its name.
func withdraw(ctx context.Context, cfg Config, b Brain) error {
	if b.Sealed {
		return seller.WithLock(ctx, cfg.Home, func() {}, func() error {
			_, err := publish.New(cfg.Client).RemoveSeal(ctx, b.Name)
			return err
		})
	}

	number, err := modules.NumberOf(ctx, cfg.Client, b.Name)
	if err != nil {
		return err
	}
	return admin.New(cfg.Client).Retire(ctx, number)
}

func publishSeal(ctx context.Context, cfg Config, v *version) error {
	publication, err := seller.OpenPublication(seller.Source{File: v.file})
	if err != nil {
		return err
	}
	defer publication.Close()

	// Every saved file is a new version, which would fill the home's archive.
	terms := publish.SealTerms{Warn: v.report.warn, NoArchive: true}
	published, err := publication.Publish(ctx, cfg.Client, terms)
	if err != nil {
		return err
	}

	// The new seal has replaced the old one in any case.
	if len(published.Status.Unconfirmed()) > 0 {
		v.report.warn("a member has not confirmed the seal; `cerberus seal show` asks it again")
	}
	return nil
}
