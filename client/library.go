package client

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/libraries"
	"github.com/cerberus-host/cerberus/client/internal/served"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// QuestionBytesMax bounds a question to a library.
const QuestionBytesMax = libraries.QuestionBytesMax

// The values of [Found.Way] and [Screening.Way].
const (
	// LibraryAsked means that nodes searched under encryption.
	LibraryAsked = served.Asked
	// LibraryDownloaded means that this machine has the whole library or list.
	LibraryDownloaded = served.Downloaded
)

type (
	// Library is one version of a published collection of texts, ready to be asked. It is safe for
	// concurrent use.
	Library = libraries.Library
	// LibraryOptions configure [Client.Library].
	LibraryOptions = libraries.Options
	// Found is the answer to a question.
	Found = libraries.Found
	// Passage is one of the texts that were [Found].
	Passage = libraries.Passage
	// Signer is a node that has signed for a library or a list.
	Signer = served.Signer
	// Traffic counts the bytes of a question.
	Traffic = served.Traffic
)

// Library opens a published collection of texts by name. Two nodes must sign the same header;
// otherwise the client trusts a single node, which [Found] reports. The author is pinned at first
// use, and a version older than one seen before is refused. Library sends no question, and the
// context bounds only this call.
func (c *Client) Library(ctx context.Context, name string, opts LibraryOptions) (*Library, error) {
	return libraries.Open(ctx, c.conn, &c.tables, name, opts)
}

// Libraries lists the libraries that can be asked, sorted by name.
func (c *Client) Libraries(ctx context.Context) ([]*cerberusv1.LibraryRecord, error) {
	resp, err := c.conn.Libraries.ListLibraries(ctx, &cerberusv1.ListLibrariesRequest{})
	if err != nil {
		return nil, base.WrapRPC("list libraries", err)
	}
	return resp.GetLibraries(), nil
}
