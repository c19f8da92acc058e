package library

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

func TestLibraryRefusalsSayWhatToDo(t *testing.T) {
	for want, err := range map[string]error{
		"in quotes": cli.RequestArguments(&cobra.Command{}, []string{"handbook", "who", "signs"}),
		"--name":    publishAdvice(&client.RPCError{Reason: "name_taken", Field: "name"}),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
