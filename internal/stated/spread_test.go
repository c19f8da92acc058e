package stated

import (
	"maps"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

func vectorAnswer(values ...float64) hostcall.Answer {
	return hostcall.Answer{Vectors: []hostcall.Vector{{Name: "x", Values: values}}}
}

func TestErrorOfAVectorIsThatOfItsWorstElement(t *testing.T) {
	centre := vectorAnswer(1, 2, 3)
	decoder := Decoder{
		Manifest: &abi.Manifest{Answer: abi.Answer{Errors: abi.ErrorsBounded}},
		ErrorRun: func(Scores, map[string]float64) (hostcall.Answer, error) {
			return vectorAnswer(0.25, 0.5, 0), nil
		},
	}

	for method, spread := range map[string]Spread{
		"an error run": decoder.Spread(centre, nil, nil),
		"a rerun":      Between(centre, vectorAnswer(1.25, 1.5, 3)),
	} {
		if !maps.Equal(spread.Numbers, map[string]float64{"x": 0.5}) || spread.Err != nil {
			t.Errorf("%s gives %+v", method, spread)
		}
	}
}
