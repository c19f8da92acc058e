package protocol

import "github.com/cerberus-host/cerberus/internal/study"

// ShareBytes returns the length of the blob of a share in a study with this file.
func ShareBytes(file *study.Study) int {
	return shareHeaderBytes + shapeOf(file).SealedBytes(1+len(file.Aggregators))
}
