package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// snapshotLanguage is the first snapshot version with the parts of models.
	snapshotLanguage = snapshotClustered + level.Language
	// partsMax bounds the blobs of a model after the first.
	partsMax = abi.ModelPartsMax - 1
)

// IsLanguage reports whether the version is that of a language Brain. Such a version has no
// variants and takes no tasks: nodes serve its calls outside the log.
func (v *Version) IsLanguage() bool { return v.Params == abi.ParamsMasked && len(v.Variants) == 0 }

// parseLanguage completes the version of a language Brain.
func parseLanguage(m *raftlogv1.RegisterModule, v *Version) *Error {
	switch {
	case len(m.GetVariants()) > 0:
		return refuse(CodeInvalidArgument, "variants", "a language Brain has no variants")
	case v.Model.IsZero():
		return refuse(CodeInvalidArgument, "model_digest", "a language Brain needs a model")
	case len(m.GetModelParts()) > partsMax:
		return refuse(CodeInvalidArgument, "model_parts", "%d parts, the limit is %d",
			len(m.GetModelParts()), partsMax)
	}
	for _, b := range m.GetModelParts() {
		part, err := parseDigest("model_parts", b)
		if err != nil {
			return err
		}
		v.ModelParts = append(v.ModelParts, part)
	}
	return nil
}

// validKind reports whether the version either has variants and a model of at most one blob, or is
// that of a language Brain.
func (v *Version) validKind(clusterLevel int) bool {
	if !v.IsLanguage() {
		return len(v.Variants) > 0 && len(v.ModelParts) == 0
	}
	return clusterLevel >= level.Language && !v.Model.IsZero() &&
		!slices.Contains(v.ModelParts, abi.Digest{})
}
