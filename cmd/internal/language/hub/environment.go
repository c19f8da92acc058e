package hub

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// tokenBytesMax bounds a stored token.
const tokenBytesMax = 16 << 10

// WithEnvironment returns o with Endpoint, Token and Offline set as the hub's own client sets them.
func (o Options) WithEnvironment() Options {
	o.Endpoint = os.Getenv("HF_ENDPOINT")
	o.Offline = isTrue(cmp.Or(os.Getenv("HF_HUB_OFFLINE"), os.Getenv("TRANSFORMERS_OFFLINE")))
	o.Token = cmp.Or(os.Getenv("HF_TOKEN"), os.Getenv("HUGGING_FACE_HUB_TOKEN"))
	if o.Token == "" && !o.Offline && !isTrue(os.Getenv("HF_HUB_DISABLE_IMPLICIT_TOKEN")) {
		o.Token = storedToken()
	}
	return o
}

// storedToken returns the token of `hf auth login`, or "" if it cannot be read.
func storedToken() string {
	dir := cmp.Or(os.Getenv("HF_HOME"), cmp.Or(os.Getenv("XDG_CACHE_HOME"), "~/.cache")+"/huggingface")
	name := cmp.Or(os.Getenv("HF_TOKEN_PATH"), dir+"/token")
	if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(name, "~/") {
		name = filepath.Join(home, name[1:])
	}
	f, err := os.Open(name) //nolint:gosec // the user's own environment names the file
	if err != nil {
		return ""
	}
	defer f.Close() //nolint:errcheck // The file is only read.
	text, _ := io.ReadAll(io.LimitReader(f, tokenBytesMax))
	return strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
}

func isTrue(value string) bool {
	return slices.Contains([]string{"1", "on", "yes", "true"}, strings.ToLower(value))
}
