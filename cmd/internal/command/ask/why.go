package ask

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// mainReasons lists the main reasons with their target, which need not be the answer's label.
func mainReasons(r *client.Result) string {
	heading := "adverse reasons"
	if r.Answer.Label != "" {
		heading = fmt.Sprintf("reasons for %q", r.Reasons.Target)
	}
	return "  " + heading + ": " + cmp.Or(strings.Join(r.Reasons.Main, "; "), "none")
}

// effectBar draws an effect in proportion to the largest.
func effectBar(effect, largest float64) string {
	const width = 20
	if effect == 0 {
		return ""
	}
	return strings.Repeat(gateway.EffectText(effect, "+")[:1],
		int(math.Ceil(width*math.Abs(effect/largest))))
}

// printGroups prints the reasons of a sealed Brain.
func printGroups(env *cli.Env, e *client.Explanation, subject string) error {
	if e.Scale == "score" {
		subject = fmt.Sprintf("the raw score (before its conversion to %q)", display.Plain(e.Target))
	}

	t := cli.NewTable("REASON", "EFFECT", "")
	for _, r := range e.Reasons {
		bar := effectBar(r.Effect, e.Reasons[0].Effect)
		t.Row(display.Plain(r.Input), gateway.EffectText(r.Effect, "+"), bar)
	}

	return cmp.Or(env.Printf("\nThe request moves %s by %s from the model's average.\n", subject,
		gateway.EffectText(e.Score, "+")), t.Print(env))
}

// printWithReasons prints an answer and its explanation.
func printWithReasons(
	ctx context.Context, env *cli.Env, conn *cli.Conn, a *gateway.Answer, request []byte,
) error {
	conn.Close() // The node must not see how long the explanation takes.
	if !env.JSON {
		if err := printAnswer(env, a); err != nil {
			return err
		}
	}

	a.Explain(ctx, request)
	conn.Progress.Done()
	switch {
	case env.JSON:
		return cmp.Or(printAnswer(env, a), ctx.Err())
	case a.Why == nil:
		cause := strings.TrimPrefix(a.WhyError, client.ErrUsage.Error()+": ")
		return cmp.Or(ctx.Err(), env.Printf("\n%s\n", display.Plain(cause)))
	}

	return printExplanation(env, a.Why, a.Source.About(cli.UserLanguage()))
}

func printExplanation(env *cli.Env, e *client.Explanation, words about.Words) error {
	subject := display.Plain(e.Target)
	if e.Scale != "number" {
		subject = fmt.Sprintf("the %s of %q", e.Scale, subject)
	}
	if e.Grouped {
		return printGroups(env, e, subject)
	}

	err := env.Printf("\nThe request moves %s from %s to %s.\n", subject,
		gateway.EffectText(e.Baseline, ""), gateway.EffectText(e.Score, ""))
	if err != nil {
		return err
	}

	top := e.Top()
	t := cli.NewTable("REASON", "COMPARED WITH", "EFFECT", "")
	rest := e.Score - e.Baseline
	for _, r := range top {
		names := words.Inputs[r.Input].Values
		name := r.Input + " = " + cmp.Or(names[r.Value], r.Value, "missing")
		reference := cmp.Or(names[r.Reference], r.Reference, "left out")
		if r.Word != "" {
			name = fmt.Sprintf("%q", r.Word)
		}

		effect := gateway.EffectText(r.Effect, "+")
		bar := effectBar(r.Effect, top[0].Effect)
		if r.Error > math.Abs(r.Effect)/100 {
			effect += fmt.Sprintf(" ±%.2g", r.Error)
		}

		t.Row(display.Plain(name), display.Plain(reference), effect, bar)
		rest -= r.Effect
	}

	if n := len(e.Reasons) - len(top); n > 0 && e.Reasons[len(top)].Effect != 0 {
		t.Row(fmt.Sprint(n, " more"), "", gateway.EffectText(rest, "+"), "")
	}
	if len(top) > 0 {
		err = t.Print(env)
	}
	if e.Refused > 0 {
		err = cmp.Or(err, env.Printf("These effects are unreliable: the Brain refused %d mixtures of "+
			"the request and its reference.\n", e.Refused))
	}
	if err != nil || len(e.Unexplained) == 0 {
		return err
	}

	return env.Printf("Not compared, for lack of a reference: %s\nThe author can add references, or "+
		"import the model again.\n", display.Plain(strings.Join(e.Unexplained, ", ")))
}
