package score

import (
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
)

func TestEachElementIsAScore(t *testing.T) {
	const length = 100
	m := statedtest.Manifest("risk", abi.ErrorsBounded)
	m.Task, m.Answer.Labels, m.Answer.Lengths = abi.TaskRegress, nil, map[string]int{"share": length}
	r := serveClientOnly(t, m)

	for range 2 { // The second reply is the stored one.
		got := r.call(t.Context(), `{"rows":[{"share":0.7}]}`, "key")[0]
		last, stated := got.GetScores()["share[99]"], got.GetStatedErrors()["share[99]"]
		if len(got.GetScores()) != length || !(math.Abs(last-0.7) <= stated && stated < 0.03) ||
			!slices.Contains(got.GetClientOnly().GetScores(), "share[99]") {
			t.Errorf("got %v", got)
		}
	}

	predictions := r.want(http.StatusOK, `"predictions":[[0.7`, "/invocations",
		`{"dataframe_records":[{"share":0.7}]}`)
	if strings.Count(predictions, "0.7") != length {
		t.Errorf("got %s", predictions)
	}

	const path, row = "/cerberus.score.v1.ScoreService/Score", `{"share":0.7}`
	r.want(http.StatusBadRequest, `"share\" is a vector`, path, `{"rows":[`+row+`],"why":true}`)
	r.want(http.StatusBadRequest, "at most 2621 rows", path,
		`{"rows":[`+strings.Repeat(row+",", 2621)+row+`]}`)
}
