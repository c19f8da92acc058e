package redact_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/internal/redact"
)

func TestText(t *testing.T) {
	environ := []string{
		"AWS_SECRET_ACCESS_KEY=wJalrXUtnFEMI/K7", "AWS_ACCESS_KEY_ID=AKIAEXAMPLE", "SHORT_KEY=true",
		"OTEL_EXPORTER_OTLP_HEADERS=a=b,authorization=Bearer%20opensesame", "USER=operator-one",
	}
	for text, want := range map[string]string{
		`AKIAEXAMPLE and wJalrXUtnFEMI/K7`:     `REDACTED and REDACTED`,
		`sent Bearer opensesame`:               `sent REDACTED`,
		`true for operator-one`:                `true for operator-one`,
		`https://me:p@s/s@host:1/a: refused`:   `https://REDACTED@host:1/a: refused`,
		`"Get \"https://host/b?sig=1&x\": no"`: `"Get \"https://host/b?REDACTED\": no"`,
		`{"a":"http://host/b","c":"d@e?f"}`:    `{"a":"http://host/b","c":"d@e?f"}`,
	} {
		if got := string(redact.Text([]byte(text), environ)); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
