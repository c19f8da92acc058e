package proof

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

func verifyBundle(
	ctx context.Context, env *cli.Env, pack *client.Pack, sources []client.Source, explain bool,
) (err error) {
	conn, err := env.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(ctx)) }()

	v, err := conn.Verify(ctx, pack, sources...)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(v)
	}
	return printVerification(env, v, explain)
}

func printVerification(env *cli.Env, v *client.Verification, explain bool) error {
	whose := "not a task of yours: that somebody asked for it is not proven"
	if v.Own {
		whose = "as you asked for it"
	}

	keySet := "none"
	if !v.KeySet.IsZero() {
		keySet = v.KeySet.String()
	}

	err := env.Printf("attestation: %s\n  task      %s, %s\n  client    %s\n  node      %s\n"+
		"  Brain     %s (%s)\n  arguments %s\n  Plan      %s\n  key set   %s\n",
		v.Attestation, v.Task, whose, v.Client, v.Node, display.Plain(v.Brain), v.Module,
		argumentsText(v.Arguments), v.Plan, keySet)
	if err != nil {
		return err
	}

	for _, in := range v.Inputs {
		if err := env.Printf("  input     %s %s\n", display.Plain(in.Name), in.Digest); err != nil {
			return err
		}
	}

	for _, out := range v.Outputs {
		if err := env.Printf("  output    %s %s\n", display.Plain(out.Name), out.Digest); err != nil {
			return err
		}
	}

	n := v.Counters
	err = env.Printf("  cost      %.1f FHE steps: %d key switches, %d products, %d rescales\n",
		float64(n.Work)/squeeze.StepWork, n.Relinearisations+n.Rotations+n.HoistedRotations,
		n.CiphertextProducts+n.PlaintextProducts, n.Rescales)
	if err != nil {
		return err
	}

	err = env.Printf("  precision %d bits proven, %d if the node was honest\n%s  verified in %.1f ms\n",
		v.Attestation.ProvenBits, v.Attestation.HonestBits, errorLines(v), v.Attestation.VerifyMS)
	if err != nil || !explain {
		return err
	}

	for _, line := range v.Explain {
		if err := env.Printf("  %s\n", line); err != nil {
			return err
		}
	}

	return nil
}

// errorLines states the whole error of a Brain that declares an error of its own. A bundle holds no
// plaintext, so only the client that asked can tell whether its label is open.
func errorLines(v *client.Verification) (text string) {
	if len(v.Errors) == 0 {
		return ""
	}

	for _, name := range slices.Sorted(maps.Keys(v.Errors)) {
		text += "  error     the raw output " + display.Plain(name) + " is within " +
			display.Bound(v.Errors[name]) + " of the exact formula, with the Brain's own error\n"
	}
	text += "            that is in the Brain's internal scale; the answer stated it in its own units\n"
	text += "            a label that this error could change stays open, despite the proof\n"

	if v.Sampled {
		text += "            this is no guarantee: the Brain has a function whose bound is only sampled\n"
	}
	return text
}

// argumentsText lists public arguments in the order of their names.
func argumentsText(args map[string]string) string {
	if len(args) == 0 {
		return "none"
	}
	parts := make([]string, 0, len(args))
	for _, name := range slices.Sorted(maps.Keys(args)) {
		parts = append(parts, display.Plain(name)+"="+display.Plain(args[name]))
	}
	return strings.Join(parts, ", ")
}

// savingMistake explains a file that was meant to be the bundle in a JSON reply of GetProof. It
// returns "" for any other file.
func savingMistake(data []byte) string {
	// The name of a pack's first entry is "bundle". jq prints null for an absent field.
	const packInBase64, decodedNull = "YnVuZGxl", "\x9e\xe9\x65"

	start := string(data[:min(len(data), 256)])
	switch {
	case start == "" || start == decodedNull:
		return "the file has no content; if it is from GetProof, read the error in that reply"
	case strings.HasPrefix(start, packInBase64):
		return "the file is in base64; decode it with `base64 -d`"
	case strings.Contains(start, `"`+packInBase64):
		return "the file is JSON; extract the bundle from the reply with `jq -r .bundle | base64 -d`"
	case strings.HasPrefix(start, "{"):
		return "the file is JSON without a bundle; if it is from GetProof, read the error in that reply"
	}
	return ""
}
