package score

import (
	"encoding/json"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/ingest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// A SavedRequest has the rows of an earlier call to Score, each as a JSON object.
type SavedRequest []json.RawMessage

// ParseRequest parses a file with the JSON body of one call to Score. It reports false for any
// other file.
func ParseRequest(file []byte) (SavedRequest, bool) {
	text, _, err := ingest.Decode(file, "utf-8")
	if err != nil || len(text) > bodyBytesMax {
		return nil, false
	}

	req := new(scorev1.ScoreRequest)
	options := protojson.UnmarshalOptions{DiscardUnknown: true}
	if err := options.Unmarshal([]byte(text), req); err != nil {
		return nil, false
	}

	objects, err := objectsOf(req)
	return objects, err == nil
}

// Rows reads the rows as a server with the same options does.
func (r SavedRequest) Rows(model RowReader, options client.RowOptions) (*client.Rows, error) {
	return readTable(model, r, options)
}

// A savedResult has the fields of a [scorev1.Result] that a certificate can confirm. It is decoded
// by encoding/json because protojson accepts the score "NaN", which no comparison would refute.
type savedResult struct {
	Module string             `json:"module"`
	Label  string             `json:"label"`
	Scores map[string]float64 `json:"scores"`
	Why    *struct {
		// The last element of Main detects a list that is too long.
		Main [client.MainReasonsMax + 1]string `json:"main"`
	} `json:"why"`
}

// ParseReply returns the answers in a file with the JSON body of one reply of Score. A failed row
// has an empty answer. It reports false for any other file.
func ParseReply(file []byte) ([]csvask.Recorded, bool) {
	text, _, err := ingest.Decode(file, "utf-8")
	if err != nil {
		return nil, false
	}

	// The decoder skips the elements that do not fit into an array.
	var reply struct {
		Results [gateway.BatchRowsMax + 1]*savedResult `json:"results"`
	}
	if err := json.Unmarshal([]byte(text), &reply); err != nil {
		return nil, false
	}

	var answers []csvask.Recorded
	for _, r := range reply.Results[:] {
		if r == nil {
			break
		}

		answer := csvask.Recorded{Module: r.Module, Label: r.Label, Numbers: r.Scores}
		if r.Why != nil {
			answer.Reasons = r.Why.Main[:client.MainReasonsMax]
			if r.Why.Main[client.MainReasonsMax] != "" {
				return nil, false
			}
		}
		answers = append(answers, answer)
	}
	return answers, checkCount(len(answers)) == nil
}
