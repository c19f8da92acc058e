package study

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/report"
	"github.com/cerberus-host/cerberus/internal/study/synthetic"
)

// verifiedResult is the JSON output of `study result` and `verify` for a result file.
type verifiedResult struct {
	Study   string      `json:"study"`
	Digest  abi.Digest  `json:"digest"`
	Purpose string      `json:"purpose"`
	Cluster string      `json:"cluster"`
	Owner   abi.Address `json:"owner"`
	// A study has either Sites, or an Issuer, Aggregators and a number of Refused people.
	Sites       []abi.Address  `json:"sites,omitempty"`
	Issuer      abi.Address    `json:"issuer,omitzero"`
	Aggregators []abi.Address  `json:"aggregators,omitempty"`
	Refused     int            `json:"refused,omitempty"`
	Results     *study.Results `json:"results"`
	// Questions has the wording of a poll's questions, by column.
	Questions map[string]string `json:"questions,omitempty"`
	// Files and Brain are the output of `study result`.
	Files []string     `json:"files,omitempty"`
	Brain *resultBrain `json:"brain,omitempty"`
	// Synthetic describes the table of --synthetic.
	Synthetic *synthetic.Table `json:"synthetic,omitempty"`

	report *report.Report
}

type resultBrain struct {
	Name   string     `json:"name"`
	Module abi.Digest `json:"module"`
	File   string     `json:"file"`
	// Calibration is nil without --calibrate.
	Calibration *study.Calibration `json:"calibration,omitempty"`
}

// verifyResult checks a result file and solves its sums. name is for errors.
func verifyResult(name string, file []byte) (*verifiedResult, error) {
	r, result, err := party.Report(display.Plain(name), file)
	if err != nil {
		return nil, err
	}

	s := result.Study
	v := &verifiedResult{
		Study: r.ID, Digest: s.Digest, Results: r.Results, report: r,
		Purpose: s.File.Purpose, Cluster: s.Cluster, Owner: s.Opening.Owner, Sites: s.File.Sites,
	}

	if s.File.People() {
		v.Issuer = s.File.Issuer
		v.Aggregators = s.File.Aggregators
		v.Refused = result.Refused
		v.Questions = make(map[string]string)
		for _, c := range s.File.Columns {
			if c.Question != "" {
				v.Questions[c.Name] = c.Question
			}
		}
	}

	return v, nil
}

// ResultVerifier checks a file from "cerberus study result --out".
func ResultVerifier() cli.Verifier {
	return cli.Verifier{
		Accepts: func(e cli.Evidence) bool { return protocol.IsResult(e.Data) },
		Verify: func(env *cli.Env, e cli.Evidence) error {
			return verifyStudy(env, e.Name, e.Data)
		},
	}
}

// verifyStudy verifies a file from `cerberus study result --out`, and prints its report again.
func verifyStudy(env *cli.Env, name string, file []byte) error {
	v, err := verifyResult(name, file)
	if err != nil {
		return err
	}
	if env.JSON {
		return env.PrintJSON(v)
	}

	var b strings.Builder
	line := func(label string, value any) { fmt.Fprintf(&b, "  %-11s %v\n", label, value) }
	b.WriteString("verified: the sums are the total of the signed contributions\n")
	line("cluster", display.Plain(v.Cluster))
	line("owner", v.Owner)
	for _, site := range v.Sites {
		line("site", site)
	}

	limits := "this does not show that the data are true"
	if v.report.Study.Private() {
		limits += ", or that a site added its noise"
	}

	if v.report.Study.People() {
		line("issuer", v.Issuer)
		for _, aggregator := range v.Aggregators {
			line("aggregator", aggregator)
		}
		line("refused", v.Refused)
		limits = "that the people were members and gave valid ballots is the aggregators' word"
	}

	return env.Printf(
		"%s\n%s\n%s\nanybody can run a study: compare the addresses with those that you know\n",
		b.String(), v.report.Text(), limits)
}
