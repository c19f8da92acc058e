package openai

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// apiError is an error in OpenAI's format.
type apiError struct {
	Message string  `json:"message"`
	Type    string  `json:"type"`
	Param   *string `json:"param"`
	Code    string  `json:"code"`

	status int
}

// errorBody is the body of a failed response, and the last event of a failed stream.
type errorBody struct {
	Error *apiError `json:"error"`
}

// Error implements error.
func (e *apiError) Error() string { return e.Message }

func newError(status int, code, format string, args ...any) *apiError {
	e := &apiError{
		Message: fmt.Sprintf(format, args...), Type: "invalid_request_error", Code: code, status: status,
	}
	if status >= http.StatusInternalServerError {
		e.Type = "server_error"
	}
	return e
}

// at names the parameter that caused the error.
func (e *apiError) at(param string) *apiError {
	e.Param = &param
	return e
}

func invalid(param, want string) error {
	return newError(http.StatusBadRequest, "invalid_value", "%s must be %s", param, want).at(param)
}

func unsupported(param string) error {
	return newError(http.StatusBadRequest, "unsupported_parameter", "%s is not supported; omit it",
		param).at(param)
}

func unknownModel(name, served string) error {
	return newError(http.StatusNotFound, "model_not_found", "the model %.80q is not served here; use "+
		"%q", name, served).at("model")
}

// asError converts an error of package client.
func asError(err error) *apiError {
	if e, ok := errors.AsType[*apiError](err); ok {
		return e
	}
	status, code := http.StatusInternalServerError, "internal_error"
	switch e := gateway.Explain(err); {
	case e.Code == gateway.CodeContext:
		return newError(http.StatusBadRequest, "context_length_exceeded", "%v", err).at("messages")
	case e.Code == gateway.CodeCanceled, e.Code == gateway.CodeClosed:
		return newError(http.StatusServiceUnavailable, "shutting_down", "the server is shutting down")
	case errors.Is(err, client.ErrPrice):
		status, code = http.StatusPaymentRequired, "price_exceeded"
	case e.Kind == gateway.KindVerification:
		status, code = http.StatusBadGateway, "verification_failed"
	case e.Kind == gateway.KindUsage:
		status, code = http.StatusBadRequest, "invalid_request"
	case e.Kind == gateway.KindUnreachable:
		status, code = http.StatusServiceUnavailable, "node_unreachable"
	case e.Kind == gateway.KindRefused:
		status, code = http.StatusBadGateway, "node_refused"
	}
	return newError(status, code, "%v", err)
}
