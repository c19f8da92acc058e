package ask

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// rounding returns the largest error of the numbers in a sealed Brain's answer, to follow them.
func rounding(r *client.Result) string {
	if r.Attestation.State != client.AttestationMembers || len(r.Precision.Numbers) == 0 ||
		r.Precision.Formula != "" {
		return ""
	}
	return " ± " + display.Bound(slices.Max(slices.Collect(maps.Values(r.Precision.Numbers))))
}

// modelName returns the name, version and digest of a Brain.
func modelName(b *client.Brain) string {
	return b.Name() + " " + b.Manifest().Version + " (" + b.Module().String() + ")"
}

// printSealedResult prints a sealed Brain's result with its formatted answer.
func printSealedResult(env *cli.Env, r *client.Result, text string) error {
	text += "\n" + resultNotices(r) + clientOnlyLine(r)
	text += "  attestation: " + r.Attestation.String() + "\n"
	switch a := r.Attestation; {
	case !a.Signer.IsZero():
		text += "  signed by " + a.Signer.String() + ", as you required\n"
	case a.Members > 1:
		text += "  " + gateway.SignerAdvice + "\n"
	}

	switch p := r.Precision; {
	case p.Formula != "" && !p.Overflows:
		text += "  the stated error covers the difference from the exact formula\n"
	case p.Model == client.ModelExact:
		text += "  exact: the trained model's own answer, within the stated error\n"
	case p.Model == client.ModelBounded:
		text += "  bounded: the stated error covers the difference from the trained model\n"
	default:
		text += "  approximate: the stated error does not cover differences from the trained model\n"
	}

	text += spotCheckLine(r.Precision)
	if notice := r.Precision.LabelNotice(); notice != "" {
		text += "  warning: " + notice + "\n"
	}
	if csvask.NamesVersion(true, r.Version) {
		text += "  model: " + display.Plain(r.Brain+" "+r.Version) + " (" + r.Module.String() + ")\n"
	}

	text += costLine(r.Cost, "") + protocolLine(r)
	if err := env.Printf("%s", text); err != nil || !env.Verbose {
		return err
	}

	return env.Printf("  sealed Brain %s (%s)\n  sent %s encrypted, %s keys; received %s; %.1f ms\n",
		r.Brain, r.Module, display.Kilobytes(r.Bytes.Upload), display.Kilobytes(r.Bytes.Keys),
		display.Kilobytes(r.Bytes.Download), r.Timings.Total)
}

// protocolLine names the protocol of a sealed Brain's result.
func protocolLine(r *client.Result) string {
	if r.Protocol != client.ProtocolGarbled {
		return "  protocol: CKKS\n"
	}
	return "  protocol: garbled (experimental), " + display.Megabytes(r.Bytes.Download) +
		" downloaded\n"
}

// garbledNotice says who may see the results of a Brain with garbled rows. It is "" for others.
func garbledNotice(rowBytes int, always bool) string {
	switch {
	case rowBytes == 0:
		return ""
	case !always:
		return "show a sealed model's scores to applicants only with --garbled=always"
	}
	return fmt.Sprintf("each row downloads %s; %s", display.Megabytes(int64(rowBytes)),
		gateway.GarbledAdvice)
}
