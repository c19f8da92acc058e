package main

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"time"
)

// sbom returns the software bill of materials of one of GoReleaser's archives, as CycloneDX.
func (b builder) sbom(ctx context.Context, archive string) ([]byte, error) {
	cmd := b.tool(ctx, "syft", "scan", "file:"+path.Join(workFolder, "output", archive),
		"--output=cyclonedx-json", "--source-name="+program, "--source-version="+b.version,
		"--override-default-catalogers=go-module-binary-cataloger", "--select-catalogers=-file")
	cmd.Env = append(cmd.Env, "SYFT_CHECK_FOR_APP_UPDATE=false", "SYFT_FILE_METADATA_SELECTION=none")
	document, err := output(cmd)
	if err != nil {
		return nil, err
	}
	return stampSBOM(document, b.stamp)
}

// stampSBOM makes a document reproducible: it sets the time, and removes the random serial number,
// which CycloneDX does not require.
func stampSBOM(document []byte, stamp time.Time) ([]byte, error) {
	var fields map[string]any
	if err := json.Unmarshal(document, &fields); err != nil {
		return nil, fmt.Errorf("read the SBOM: %w", err)
	}
	delete(fields, "serialNumber")
	if metadata, ok := fields["metadata"].(map[string]any); ok {
		metadata["timestamp"] = stamp.UTC().Format(time.RFC3339)
	}
	return json.MarshalIndent(fields, "", "  ")
}
