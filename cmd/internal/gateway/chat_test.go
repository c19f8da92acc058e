package gateway_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func (r *rig) installLanguage(o languagetest.Options) {
	r.tb.Helper()
	module, model := languagetest.Build(r.tb, o)
	r.install(2, module, model)
	r.setPrice(2, "0.01")
}

func TestChatStopsAtTheBudget(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.installLanguage(languagetest.Options{Name: "tiny", Reply: "Hi"})
	c := gateway.Conversation{
		Name: "tiny", Options: client.ChatOptions{MaxTokens: 8},
		Messages: []client.Message{{Role: abi.RoleUser, Content: "Hello"}},
	}
	none := r.gateway(gateway.Options{})
	_, err := none.Chat(t.Context(), c)
	if wantCode(t, err, gateway.CodeBudget); r.writes.Load() != 0 {
		t.Errorf("%d requests were sent", r.writes.Load())
	}
	local := c
	local.Local = true
	if reply, err := none.Chat(t.Context(), local); err != nil || reply.Proof.State != "local" {
		t.Errorf("on this machine: %+v, %v", reply, err)
	}

	g, answers := r.gateway(gateway.Options{Budget: "0.05"}), 0
	for ; answers < 8; answers++ {
		var reply *gateway.Reply
		if reply, err = g.Chat(t.Context(), c); err != nil {
			break
		}
		if reply.Text != "Hi" || reply.Price == "" || reply.Proof.State != "checked" {
			t.Errorf("got %+v", reply)
		}
		c.Messages = append(c.Messages, client.Message{Role: abi.RoleAssistant, Content: reply.Text},
			client.Message{Role: abi.RoleUser, Content: "More"})
	}
	wantCode(t, err, gateway.CodeBudget)
	g.Close(t.Context())
	if charged := r.charged(); answers == 0 || charged == 0 || charged > r.amount(g.Budget().Spent) {
		t.Errorf("%d answers cost %s, and the budget is %+v", answers, charged, g.Budget())
	}
}

// TestLanguageRows checks the fallback for a Brain that has no tasks to share.
func TestLanguageRows(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t)
	r.installLanguage(languagetest.Options{Name: "mood", Task: abi.TaskClassify})
	g, rows := r.gateway(gateway.Options{Budget: "1"}), table("good\nbad\n", true)
	rows.Name = "mood"
	sheet, err := g.Rows(t.Context(), rows)
	r.check(err)
	charged := r.charged()
	if len(sheet.Rows) != 2 || sheet.Refused != 0 || charged == 0 ||
		charged > r.amount(g.Budget().Spent) {
		t.Errorf("%+v cost %s, and the budget is %+v", sheet, charged, g.Budget())
	}
}

func TestProofHasWords(t *testing.T) {
	for want, a := range map[string]client.Attestation{
		"proven":   {State: client.AttestationVerified},
		"operator": {State: client.AttestationVerified, Kind: "operator"},
		"trial":    {State: client.AttestationVerified, Kind: "development"},
		"rerun":    {State: client.AttestationRerun},
		"checked":  {State: client.AttestationChecked},
		"none":     {State: client.AttestationUnverified},
	} {
		if p := gateway.ProofOf(a); p.State != want || !strings.Contains(p.Text, ". Th") {
			t.Errorf("got %+v, want %s with a title and an explanation", p, want)
		}
	}
}

func TestDevelopmentSetupHasOneNameForPeople(t *testing.T) {
	p := gateway.ProofOf(client.Attestation{State: client.AttestationVerified, Kind: "development"})
	if p.State != "trial" || strings.Contains(p.Text, "trial") ||
		!strings.Contains(p.Text, "development setup") {
		t.Errorf("got %+v", p)
	}
}
