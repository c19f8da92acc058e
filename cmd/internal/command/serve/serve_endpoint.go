package serve

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// scoreEndpoint tells a program how to call the server.
type scoreEndpoint struct {
	URL string `json:"url"`
	// Key is empty unless it was generated.
	Key string `json:"api_key,omitempty"`
	// Models has the digest of each model's module by its name.
	Models map[string]string `json:"models"`
	// GarbledBytes is [score.Server.GarbledBytes].
	GarbledBytes map[string]int `json:"garbled_bytes,omitempty"`

	keyFile string
	// ownKeys is [score.Server.OwnKeys].
	ownKeys []string
	// confidential is set by --confidential-results.
	confidential bool
}

func printScoreEndpoint(env *cli.Env, at scoreEndpoint, d *scorev1.DescribeResponse) error {
	var models strings.Builder
	at.Models = make(map[string]string)
	for _, m := range d.GetModels() {
		at.Models[m.GetName()] = m.GetModule()
		fmt.Fprintf(&models, "model    %s %s, price %s", m.GetName(), display.Plain(m.GetVersion()),
			m.GetPrice())
		if m.Quota != nil {
			fmt.Fprintf(&models, ", quota %d", m.GetQuota())
		}

		size := int64(at.GarbledBytes[m.GetName()])
		switch {
		case slices.Contains(at.ownKeys, m.GetName()):
			models.WriteString(", a key for each call")
		case size > 0 && at.confidential:
			fmt.Fprintf(&models, ", offers garbled rows of %s", display.Megabytes(size))
		case size > 0:
			fmt.Fprintf(&models, ", only garbled rows of %s, so callers share no key", display.Megabytes(size))
		}
		models.WriteString("\n")
	}
	if env.JSON {
		return env.PrintJSON(at)
	}

	if at.confidential {
		models.WriteString("results  confidential: callers may share keys, so keep sealed models' " +
			"scores from the vendor and the public\n")
	}

	key := cmp.Or(at.Key, "$"+apikeys.Variable)
	source := key
	if at.keyFile != "" {
		key = "$KEY"
		source = "any in " + at.keyFile
	}
	return env.Printf("ready    %s\nAPI key  %s\n%s\nTo see the columns:\n  curl -H \"Authorization: "+
		"Bearer %s\" --json '{}' %[1]s/cerberus.score.v1.ScoreService/Describe\n", at.URL, source,
		&models, key)
}
