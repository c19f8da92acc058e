package brain_test

import (
	"os"
	"testing"

	"github.com/cerberus-host/cerberus/internal/compileonce"
)

func TestMain(m *testing.M) { os.Exit(compileonce.Main(m)) }
