// Package redact removes credentials from diagnostic text.
//
// It is a second line of defence: callers choose text that should hold no secrets, and this package
// catches those that an address or another program's error message brings in.
package redact

import (
	"bytes"
	"net/url"
	"regexp"
	"strings"
)

// Mark replaces a secret.
const Mark = "REDACTED"

// secretBytesMin keeps values such as "true" from being replaced everywhere.
const secretBytesMin = 8

var (
	userinfo   = regexp.MustCompile(`://[^\s"]*@`)
	query      = regexp.MustCompile(`(://[^\s"?#]*[?#])[^\s"]*[^\s"\\]`)
	secretName = regexp.MustCompile(`(?i)(KEY|KEY_ID|SECRET|TOKEN|PASSWORD|HEADERS)$`)
)

// Text returns text without the user information and queries of URLs, and without the values of
// the environment variables whose names suggest a secret. environ is as from [os.Environ].
func Text(text []byte, environ []string) []byte {
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if !secretName.MatchString(name) {
			continue
		}
		for _, secret := range secrets(value) {
			if len(secret) >= secretBytesMin {
				text = bytes.ReplaceAll(text, []byte(secret), []byte(Mark))
			}
		}
	}
	text = userinfo.ReplaceAll(text, []byte("://"+Mark+"@"))
	return query.ReplaceAll(text, []byte("${1}"+Mark))
}

// secrets returns a value and, if it is a list of URL-encoded headers, the value of each.
func secrets(value string) []string {
	list := []string{value}
	for header := range strings.SplitSeq(value, ",") {
		_, encoded, _ := strings.Cut(header, "=")
		if decoded, err := url.PathUnescape(encoded); err == nil {
			list = append(list, encoded, decoded)
		}
	}
	return list
}
