package modules

import (
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

// ReadLanguage reads a built module into memory. For a language Brain it also reads the model
// beside it, and for any other Brain model is nil.
func ReadLanguage(file string) (module, model []byte, err error) {
	module, err = userfile.Read(file, abi.ModuleBytesMax)
	if err != nil {
		return nil, nil, err
	}

	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	if !manifest.IsLanguage() {
		return module, nil, nil
	}

	// A model can take gigabytes, so its size is compared before it is read.
	modelFile := strings.TrimSuffix(file, ".wasm") + ".model"
	info, err := os.Stat(modelFile)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	if info.Size() != manifest.Model.Size() {
		return nil, nil, usage.Errorf("%s has %d bytes instead of %d; import or build the Brain again",
			display.Plain(modelFile), info.Size(), manifest.Model.Size())
	}

	model, err = os.ReadFile(modelFile)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	return module, model, nil
}
