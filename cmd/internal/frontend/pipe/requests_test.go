package pipe

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

func TestRequests(t *testing.T) {
	g, err := gateway.New(requesttest.NewClient(t), gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}

	send := func(t *testing.T, fields string) requesttest.Outcome {
		t.Helper()
		c, err := parseCall(fmt.Appendf(nil, `{"id":1,"name":%q,%s}`, requesttest.Name, fields))
		if err != nil {
			t.Fatal(err)
		}
		result, err := Calls{Gateway: g}.Handle(t.Context(), &c)
		if err != nil {
			return requesttest.Outcome{Refusal: gateway.Explain(err).Text}
		}

		if a, ok := result.(*gateway.Answer); ok {
			return requesttest.OutcomeOf(t, a)
		}
		sheet, _ := result.(*gateway.Sheet)
		row := sheet.Rows[0]
		if row.Result == nil {
			return requesttest.Outcome{Refusal: row.Refused}
		}
		return requesttest.OutcomeOf(t, row)
	}

	t.Run("ask", func(t *testing.T) {
		requesttest.Run(t, func(t *testing.T, row string) requesttest.Outcome {
			t.Helper()
			return send(t, `"do":"ask","request":`+row)
		})
	})
	t.Run("rows", func(t *testing.T) {
		requesttest.Run(t, func(t *testing.T, row string) requesttest.Outcome {
			t.Helper()
			return send(t, fmt.Sprintf(`"do":"rows","table":%q`, row))
		})
	})
}

func TestRepeatedFieldIsRefused(t *testing.T) {
	c, err := parseCall([]byte(`{"id":1,"do":"ask","name":"a","request":{"x":1},"request":{"x":2}}`))
	if c.ID != 1 || err == nil || !strings.Contains(err.Error(), `"request"`) {
		t.Errorf("got %+v, %v", c, err)
	}
}
