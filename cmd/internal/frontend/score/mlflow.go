package score

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/rows"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// The values of [Config.Predictions].
const (
	// Label is the class, as scikit-learn's predict returns it.
	Label = "label"
	// Probabilities has one for each class, as predict_proba does.
	Probabilities = "probabilities"
	// Positive is the probability of the second of two classes, as a booster returns it.
	Positive = "positive"
)

// ping implements MLflow's health check.
func (s *Server) ping(w http.ResponseWriter, r *http.Request) {
	if _, err := s.find(r.PathValue("model")); err != nil && r.PathValue("model") != "" {
		writeError(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintln(w)
}

// mlflowVersion is the release of MLflow with whose clients the server is tested.
const mlflowVersion = "3.19.0"

// writeVersion implements MLflow's /version.
func writeVersion(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, mlflowVersion) }

// compression matches a Content-Encoding that compresses. Others are ignored, because some clients
// name their character set there.
var compression = regexp.MustCompile(`(?i)\b(gzip|deflate|compress|br|zstd)\b`)

// invoke implements MLflow's /invocations.
func (s *Server) invoke(w http.ResponseWriter, r *http.Request) {
	m, err := s.find(r.PathValue("model"))
	body, readErr := io.ReadAll(io.LimitReader(r.Body, bodyBytesMax+1))
	kind, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // An invalid one is unknown.
	table := map[string]func() (input, error){
		"application/json": func() (input, error) { return records(body, m.Columns, m.onlyArray()) },
		"text/csv": func() (input, error) {
			objects, err := csvRecords(body)
			return input{rows: objects}, err
		},
		"application/vnd.apache.parquet": func() (input, error) {
			objects, err := parquetRecords(r.Context(), body, rows.HasArrays(m.brain.Manifest()))
			return input{rows: objects}, err
		},
	}[kind]
	switch {
	case err != nil || readErr != nil:
		writeError(w, cmp.Or(err, readErr))
	case len(body) > bodyBytesMax:
		writeFailure(w, http.StatusRequestEntityTooLarge, "BAD_REQUEST",
			fmt.Sprintf("the body exceeds %d MiB; send fewer rows", bodyBytesMax>>20))
	case table == nil || !strings.EqualFold(cmp.Or(params["charset"], "utf-8"), "utf-8"):
		writeFailure(w, http.StatusUnsupportedMediaType, "BAD_REQUEST", "Content-Type must be "+
			"application/json or text/csv in UTF-8, or application/vnd.apache.parquet")
	case compression.MatchString(r.Header.Get("Content-Encoding")):
		w.Header().Set("Accept-Encoding", "identity")
		writeFailure(w, http.StatusUnsupportedMediaType, "BAD_REQUEST",
			"the server takes no compressed body; send it without Content-Encoding")
	default:
		results, err := s.score(r.Context(),
			call{model: m, table: table, key: idempotencyKey(r.Header), strict: true, header: w.Header()})
		m.writePredictions(w, s.config.Predictions, results, err)
	}
}

// A refusedRow is a row that a retry would not answer.
type refusedRow struct {
	Index   int    `json:"index"`
	Code    string `json:"code"`
	Message string `json:"message"`
}

// writePredictions writes the outcome of [Server.score]. A failure still has the predictions that
// were paid for. Its status is that of err if there is one, whichever rows were refused, so that a
// proxy's retry does not reveal them.
func (m *model) writePredictions(
	w http.ResponseWriter, form string, results []*scorev1.Result, err error,
) {
	body := make(map[string]any)
	predictions := make([]any, len(results))
	var refused []refusedRow
	for i, r := range results {
		if r == nil || isRetryable(r) {
			continue
		}

		var refusal error
		predictions[i], refusal = m.prediction(i, r, form)
		if refusal == nil {
			body["predictions"] = predictions
			continue
		}

		cause := cmp.Or(r.GetError(), rowError(refusal, false))
		code := cmp.Or(cause.GetCode(), "prediction")
		refused = append(refused, refusedRow{i, code, cause.GetMessage()})
		err = cmp.Or(err, refusal)
	}

	if body["predictions"] != nil {
		m.describeAnswers(w.Header(), results)
	}
	if names := quoteNames(results); names != nil {
		body["quotes"] = names
	}
	if refused != nil {
		body["refused_rows"] = refused
	}
	if err != nil {
		writeErrorWith(w, err, body)
		return
	}
	writeJSON(w, http.StatusOK, body)
}

// describeAnswers sets the headers that accompany predictions. Stored answers can be those of
// another version of the model.
func (m *model) describeAnswers(h http.Header, results []*scorev1.Result) {
	const renewsHeader = "Cerberus-Renews-Keys"

	noticed := 0
	for _, r := range results {
		noticed += min(len(r.GetNotices()), 1)
		if r.RenewsKeys != nil && h.Get(renewsHeader) != "false" {
			h.Set(renewsHeader, strconv.FormatBool(r.GetRenewsKeys()))
		}
	}

	h.Set("Cerberus-Module", strings.Join(distinct(results, (*scorev1.Result).GetModule), ", "))
	h.Set("Cerberus-Notices", strconv.Itoa(noticed))
	if len(m.Classes) > 0 {
		flagOpenLabels(h, results)
	}
}

// openRowsMax bounds the indices in a header, since proxies limit the size of headers.
const openRowsMax = 256

// flagOpenLabels sets the headers that count and list the rows whose label is not settled.
func flagOpenLabels(h http.Header, results []*scorev1.Result) {
	var open []string
	for i, r := range results {
		if isAnswer(r) && !r.GetLabelSettled() {
			open = append(open, strconv.Itoa(i))
		}
	}

	h.Set("Cerberus-Open-Labels", strconv.Itoa(len(open)))
	if len(open) > 0 {
		h.Set("Cerberus-Open-Rows", strings.Join(open[:min(len(open), openRowsMax)], ","))
	}
}

// checkPredictions refuses a form that a classifier cannot give, before any row is paid for.
func (m *model) checkPredictions(form string) error {
	undeclared := func(class string) bool {
		return !slices.Contains(m.Numbers, class) || m.Lengths[class] > 0
	}
	switch {
	case form == Label || len(m.Classes) == 0:
		return nil
	case len(m.Variants) > 0 || len(m.Numbers) > 0 && slices.ContainsFunc(m.Classes, undeclared):
		return fmt.Errorf("%w: %s has no probability for each class; omit --predictions",
			client.ErrUsage, m.Name)
	case form == Positive && len(m.Classes) != 2:
		return fmt.Errorf("%w: %s has %d classes; use --predictions %s", client.ErrUsage, m.Name,
			len(m.Classes), Probabilities)
	}
	return nil
}

// prediction returns the value that the trained model's library gives for the row with index i.
func (m *model) prediction(i int, r *scorev1.Result, form string) (any, error) {
	names, classifies := m.scoreNames(), len(m.Classes) > 0
	switch {
	case !isAnswer(r):
		return nil, errRow(i, r)
	case r.GetModule() != m.Module && !m.hasOutputsOf(r, form):
		return nil, invalidf("this %s was answered by version %s of the model, which has other "+
			"outputs; fetch that answer with Score, or use a new key", keyHeader, r.GetVersion())
	case classifies && form == Label:
		return typedLabel(r.GetLabel(), m.Classes), nil
	case classifies:
		names = m.Classes
	case r.GetLabel() != "":
		return r.GetLabel(), nil
	case len(names) == 0:
		return r.GetScores(), nil
	}
	values, sum := make([]float64, len(names)), 0.0
	for k, name := range names {
		values[k] = r.GetScores()[name]
		sum += values[k]
	}
	if classifies && (math.Abs(sum-1) > 0.05 || slices.Min(values) < -0.05) {
		code := connect.CodeInternal
		if m.GarbledBytes > 0 { // A member can cause this for chosen rows, so no proxy may retry it.
			code = connect.CodeInvalidArgument
		}
		return nil, errorf(code, "%s answers no probabilities; omit --predictions", m.Name)
	}
	for k := 0; classifies && k < len(values); k++ { // The noise of encryption can cross 0 or 1.
		values[k] = min(max(values[k], 0), 1)
	}
	if len(values) == 1 || classifies && form == Positive {
		return values[len(values)-1], nil
	}
	return values, nil
}

// hasOutputsOf reports whether the answer of another version can be given in the model's form.
func (m *model) hasOutputsOf(r *scorev1.Result, form string) bool {
	absent := func(name string) bool {
		_, ok := r.GetScores()[name]
		return !ok
	}

	if len(m.Classes) == 0 {
		return !slices.ContainsFunc(m.scoreNames(), absent)
	}
	return slices.Contains(m.Classes, r.GetLabel()) &&
		(form == Label || !slices.ContainsFunc(m.Classes, absent))
}

var decimal = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?$`)

// typedLabel returns a label as a number or a Boolean if all classes spell one. The exporter quotes
// a class whose name is no valid label.
func typedLabel(label string, classes []string) any {
	var unquoted string
	switch {
	case slices.Equal(classes, []string{"False", "True"}):
		return label == "True"
	case !slices.ContainsFunc(classes, func(c string) bool { return !decimal.MatchString(c) }):
		return json.Number(label)
	case strings.HasPrefix(label, `"`) && json.Unmarshal([]byte(label), &unquoted) == nil:
		return unquoted
	}
	return label
}

// writeError writes an error with MLflow's status and code.
func writeError(w http.ResponseWriter, err error) { writeErrorWith(w, err, make(map[string]any)) }

// writeErrorWith is like writeError, and adds the error to a body with other fields.
func writeErrorWith(w http.ResponseWriter, err error, body map[string]any) {
	type outcome struct {
		status int
		code   string
	}
	e := statusOf(err)
	o := cmp.Or(map[connect.Code]outcome{
		connect.CodeInvalidArgument:    {http.StatusBadRequest, "BAD_REQUEST"},
		connect.CodeUnauthenticated:    {http.StatusUnauthorized, "UNAUTHENTICATED"},
		connect.CodePermissionDenied:   {http.StatusForbidden, "PERMISSION_DENIED"},
		connect.CodeNotFound:           {http.StatusNotFound, "RESOURCE_DOES_NOT_EXIST"},
		connect.CodeResourceExhausted:  {http.StatusTooManyRequests, "RESOURCE_EXHAUSTED"},
		connect.CodeFailedPrecondition: {http.StatusInternalServerError, "INVALID_STATE"},
		connect.CodeUnavailable:        {http.StatusServiceUnavailable, "TEMPORARILY_UNAVAILABLE"},
		connect.CodeDeadlineExceeded:   {http.StatusGatewayTimeout, "DEADLINE_EXCEEDED"},
	}[e.Code()], outcome{http.StatusInternalServerError, "INTERNAL_ERROR"})
	if e.Meta().Get(codeHeader) == keyReused { // The IETF's draft for Idempotency-Key prescribes it.
		o.status = http.StatusUnprocessableEntity
	}

	w.Header()[codeHeader] = e.Meta()[codeHeader]
	body["error_code"] = o.code
	body["message"] = e.Message()
	writeJSON(w, o.status, body)
}

func writeFailure(w http.ResponseWriter, status int, code, message string) {
	writeJSON(w, status, map[string]any{"error_code": code, "message": message})
}

func writeJSON(w http.ResponseWriter, status int, body map[string]any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) //nolint:errchkjson // It fails only if the caller is gone.
}
