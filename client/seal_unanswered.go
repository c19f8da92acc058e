package client

import (
	"fmt"
	"path"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

// An UnansweredRequest is a result of [CommittedModel.Challenge] for which this store has not
// verified a certificate. The author has seen its rows, and may know that they would expose it.
type UnansweredRequest struct {
	Request abi.Digest `json:"request"`
	// File is the name of its note in the store, which the user can delete.
	File string `json:"file"`
}

// Unanswered returns this store's unanswered requests to the model's author. Certificates
// for later requests do not remove them, or the author could answer only the harmless ones.
func (m *CommittedModel) Unanswered() ([]UnansweredRequest, error) {
	files, err := m.brain.client.conn.Store.List(m.unansweredFolder())
	if err != nil {
		return nil, err
	}

	var requests []UnansweredRequest
	for _, file := range files {
		id, err := abi.ParseDigest("sha256:" + path.Base(file))
		if err != nil {
			return nil, fmt.Errorf("%w: %s names no request; remove it", ErrStore, file)
		}
		requests = append(requests, UnansweredRequest{Request: id, File: file})
	}
	return requests, nil
}

// unansweredFolder depends only on the author, who could otherwise escape by renaming the module.
func (m *CommittedModel) unansweredFolder() string {
	return fmt.Sprintf("unanswered/%x", m.Author[:])
}

func (m *CommittedModel) unansweredFile(request abi.Digest) string {
	return path.Join(m.unansweredFolder(), base.HexName(request))
}
