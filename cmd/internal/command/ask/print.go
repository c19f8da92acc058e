package ask

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// printAnswer prints an answer, with the display name of its label if the Brain has one. In a
// pipe or a file the text has the label alone: scripts read it.
func printAnswer(env *cli.Env, a *gateway.Answer) error {
	brain := a.Source
	r := a.Result
	name := a.LabelName
	words := brain.About(cli.UserLanguage())
	if env.JSON {
		return env.PrintJSON(struct {
			*client.Result

			LabelName string              `json:"label_name,omitempty"`
			Why       *client.Explanation `json:"why,omitempty"`
			WhyError  string              `json:"why_error,omitempty"`
		}{r, name, a.Why, a.WhyError})
	}

	if name != "" && env.Terminal() {
		name = " (" + name + ")"
	} else {
		name = ""
	}

	text := answerText(brain, r, name)
	precision := precisionLine(words, r)
	if r.Reasons != nil {
		text += mainReasons(r)
	}
	if !env.Terminal() {
		return errors.Join(printResult(env, r, text, precision), noticeLimits(env, brain, r))
	}

	if r.NotGiven != nil {
		text += "; " + r.NotGiven.String()
	}
	if limits := answerLimits(brain, r); limits != "" && r.Vector == nil {
		text += "\n  " + limits
	}
	return printResult(env, r, text, precision)
}

// printResult prints a result with its formatted answer and its precision line.
func printResult(env *cli.Env, r *client.Result, text, precision string) error {
	if s := r.Attestation.State; s == client.AttestationChecked || s == client.AttestationLocal {
		return printLanguageResult(env, r, text)
	}
	if r.Attestation.State == client.AttestationMembers {
		return printSealedResult(env, r, text)
	}
	if r.BondedPool != "" {
		text += "\n  outsourced to the bonded pool " + r.BondedPool
	}

	if env.Brief() {
		return env.Printf("%s\n%s%s%s", text, resultNotices(r), briefAttestation(r),
			costLine(r.Cost, r.Task))
	}

	err := env.Printf("%s\n%s%s  attestation: %s\n%s%s%s  task %s\n", text, resultNotices(r),
		clientOnlyLine(r), r.Attestation, attestationLine(r), precision, costLine(r.Cost, r.Task), r.Task)
	if err != nil {
		return err
	}

	t, received := r.Timings, display.Kilobytes(r.Bytes.Download)
	if r.Attestation.State == client.AttestationRerun {
		received = "only the result's digest"
	}

	return env.Printf("  Brain %s (%s), %.1f FHE steps, engine %s, gas %d\n"+
		"  sent %s encrypted, %s keys; received %s\n"+
		"  encode %.1f, keygen %.1f, encrypt %.1f, upload %.1f, queue %.1f, infer %.1f, "+
		"execute %.1f, attest %.1f, download %.1f, decrypt %.1f ms\n",
		r.Brain, r.Module, float64(r.Work)/squeeze.StepWork, display.Plain(r.Engine), r.Gas,
		display.Kilobytes(r.Bytes.Upload), display.Kilobytes(r.Bytes.Keys), received,
		t.Encode, t.Keygen, t.Encrypt, t.Upload, t.Queue, t.Infer, t.Execute, t.Attest, t.Download,
		t.Decrypt)
}

// briefAttestation says how an answer was checked, and adds a line only if the user should act.
func briefAttestation(r *client.Result) string {
	text := "  "
	if r.ClientOnly != nil {
		text = clientOnlyLine(r) + "  the rest uses values "
	}

	text += "computed on encrypted data; attestation: " + r.Attestation.String() + "\n"
	if p := r.Precision; p != nil && p.Formula != "" {
		text += spotCheckLine(p)
	}
	if doubt := r.Precision.LabelNotice(); doubt != "" {
		text += "  warning: " + doubt + "\n"
	}

	if r.Attestation.State == client.AttestationUnverified {
		short := *r
		short.Task = r.Task[:min(len(r.Task), cli.TaskDigitsShown)]
		text += attestationLine(&short)
	}
	return text
}

// clientOnlyNotice precedes the parts of an answer that depend on no decrypted value.
const clientOnlyNotice = "computed by the client alone, and not attested: "

// clientOnlyLine names the parts of an answer that its attestation does not cover, if any.
func clientOnlyLine(r *client.Result) string {
	if r.ClientOnly == nil {
		return ""
	}
	return "  " + clientOnlyNotice + display.ClientOnly(r.ClientOnly) + "\n"
}

// resultNotices returns the lines of a result's notices, except that about its label, which is
// printed with the attestation.
func resultNotices(r *client.Result) string {
	return noticeLines(slices.DeleteFunc(slices.Clone(r.Notices), func(notice string) bool {
		return notice == r.Precision.LabelNotice()
	}))
}

// noticeLines returns an indented line for each notice about a request.
func noticeLines(notices []string) (text string) {
	for _, n := range notices {
		text += "  warning: " + display.Plain(n) + "\n"
	}
	return text
}

// answerText returns an answer as people read it; note follows its label. Only a text that the
// Brain answers can have several lines.
func answerText(brain *client.Brain, r *client.Result, note string) string {
	var errs map[string]float64
	if p := r.Precision; p != nil && p.Formula != "" {
		errs = p.Numbers
	}

	words := brain.About(cli.UserLanguage())
	text := toolchain.AnswerText(brain.Manifest(), words, r.Answer, errs, note)
	lines := strings.Split(text+rounding(r), "\n")
	for i := range lines {
		lines[i] = display.Plain(lines[i])
	}
	return strings.Join(lines, "\n")
}

// attestationLine describes an attestation's state, with details or the next step.
func attestationLine(r *client.Result) string {
	switch a := r.Attestation; a.State {
	case client.AttestationVerified:
		return fmt.Sprintf("  proved in %.1f ms, verified in %.1f ms; precision %d bits proven, %d if "+
			"the node was honest\n", a.ProveMS, a.VerifyMS, a.ProvenBits, a.HonestBits)
	case client.AttestationRerun:
		return "  this computer did the same encrypted work and got the same bytes; there is no proof " +
			"to show to others\n"
	case client.AttestationUnverified:
		return "  verify it with: cerberus attestation export " + r.Task +
			" -o answer.bundle && cerberus verify answer.bundle\n"
	default:
		return ""
	}
}

// costLine says what a question cost, and when that is paid; empty if it cost nothing.
func costLine(r client.Cost, task string) string {
	switch {
	case r.Lost > 0:
		note := "  " + display.LostReplies(r) + "\n"
		r.Lost = 0
		return costLine(r, task) + note
	case r.Price == "":
		return ""
	case r.Refund != "":
		return fmt.Sprintf("  price %s units, given back because %s\n", display.Plain(r.Price), r.Refund)
	case r.Receipt != nil:
		return fmt.Sprintf("  price %s units, paid by %s: receipt %d\n", display.Plain(r.Price), r.Payer,
			*r.Receipt)
	case task == "": // a seal's vouchers
		return fmt.Sprintf("  price %s units, paid by %s\n", display.Plain(r.Price), r.Payer)
	default:
		return fmt.Sprintf("  price %s units of %s: paid when validators accepted the result, and "+
			"given back otherwise;\n  see `cerberus account receipt %s`\n", display.Plain(r.Price), r.Payer,
			task)
	}
}
