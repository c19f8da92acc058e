package cluster

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/host/form"
)

// A Founding names what the first nodes of a cluster are started with, in the JSON form of
// "cerberus cluster init".
type Founding struct {
	Admin     abi.Address `json:"admin"`
	TokenFile string      `json:"token_file"`
	SetupDir  string      `json:"setup_dir"`
	Setup     abi.Digest  `json:"setup"`
}

// Init writes a founding token and an operator setup into a new or empty directory. The client
// trusts that setup, and is to be the admin. onStep gets the progress of the setup.
func Init(
	ctx context.Context, c *client.Client, dir string, onStep func(done, total int, what string),
) (*Founding, error) {
	if err := userfile.CheckEmptyDir(dir); err != nil {
		return nil, err
	}

	token, err := form.NewToken(rand.Reader)
	if err != nil {
		return nil, err
	}

	//nolint:gosec // a node's user must reach the setup; the token has its own permissions
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, usage.Errorf("create directory: %w", err)
	}

	setupDir := filepath.Join(dir, "setup")
	setup, err := setups.Create(ctx, c, setupDir, onStep)
	if err != nil {
		return nil, err
	}

	tokenFile := filepath.Join(dir, "founding.token")
	if err := WriteToken(tokenFile, token); err != nil {
		return nil, err
	}

	return &Founding{
		Admin: c.Address(), TokenFile: tokenFile, SetupDir: setupDir, Setup: setup.Digest,
	}, nil
}

// WriteToken writes a join token to a new file that only its owner may read.
func WriteToken(file string, token form.Token) error {
	return userfile.Create(file, []byte(token.Text()+"\n"), 0o600)
}
