package exchange

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A Protocol hides rows from a member. It never pays, and never calls a member for an answer. Its
// methods are called concurrently.
//
// Members see which protocol is chosen, so only [Query.Open] may depend on the values of rows in
// its errors or its duration.
type Protocol interface {
	// Limits returns the same value at every call.
	Limits() Limits
	// Cost estimates the work of one call with a number of rows, for both sides and the network. The
	// unit is the step of an FHE Plan. The planner prefers the lowest cost per row.
	Cost(rows int) float64
	// Check returns the reason why a member with an offer cannot answer the protocol, or nil.
	Check(member abi.Address, offer *cerberusv1.GetQuotaResponse) error
	// CanResume reports whether a journal entry is one of this protocol, and is valid for it. A new
	// protocol sets Entry.Protocol in Prepare, and looks for it here. The entry may be forged.
	CanResume(e journal.Entry) bool
	// Prepare encrypts a block. It must not send the rows. If the entry has a nonce, the same rows
	// and entry must give the same query, also in another process.
	Prepare(ctx context.Context, b *Block) (Query, error)
}

// A BulkProtocol is a [Protocol] whose calls take much memory and disk space, and put a large
// payment at risk. A stream runs few of them at once, checks its funds before it prepares one,
// and reports their progress.
type BulkProtocol interface {
	Protocol

	// CheckUpload is like Check, for a block that has not been uploaded yet.
	CheckUpload(member abi.Address, offer *cerberusv1.GetQuotaResponse) error
	// CheckMemory returns an error unless this machine can hold some concurrent blocks of a size.
	CheckMemory(rows, blocks int) error
	// Warning returns the event that tells the user why a table uses a slower protocol.
	Warning(cause error) base.Event
}

// Limits describes the calls of a [Protocol]. Only Name, MinRows and MaxRows are required.
type Limits struct {
	// Name is unique among the protocols of a Brain.
	Name string
	// A call counts from MinRows to MaxRows questions, both at least 1. The planner shortens a block
	// rather than leave a remainder below MinRows, whatever that costs.
	MinRows, MaxRows int
	// SingleRow means that requests state no number of rows, and always have one. Their journal
	// entries then have 0 in Rows.
	SingleRow bool
	// ResumeOnly restricts the protocol to blocks that a journal has recorded.
	ResumeOnly bool

	// UploadBytes is the size of a call's inputs, and KeyBytes that of the keys that each member must
	// load first. MemoryBytes is the client's memory for preparing a call.
	UploadBytes, KeyBytes, MemoryBytes int64
	// RowAnswerBytes, if not 0, is the size of the answer to each question, which a block then
	// reserves: see memory.go. [Query.Open] must take the same time for all scores.
	RowAnswerBytes int64
	// PartBytes, if not 0, is the size of the parts in which members send an answer. There can be
	// 256, which the query receives joined.
	PartBytes int
	// NonceBytes, if not 0, means that each run has a nonce of that length, and therefore another
	// answer with the same scores. The second member is given the nonce.
	NonceBytes int
	// ShortLived means that a busy member repeats a call for free only for minutes instead of days.
	ShortLived bool

	// Slow extends the timeouts of uploads and runs, and Serial allows only one block at a time.
	Slow, Serial bool
	// Hint, if not empty, tells the user what may work if a member cannot run a call.
	Hint string
}

// ErrTooLarge is the [base.ErrRefused] of [Protocol.Prepare] for a block that this machine cannot
// hold. Another protocol may still work.
var ErrTooLarge = fmt.Errorf("%w", base.ErrRefused)

// A Row is one row of a table.
type Row struct {
	// Index is its position in the table.
	Index int
	// Request is its content, which only the protocol reads.
	Request any
}

// A Block is the input of [Protocol.Prepare]. The query may keep it.
type Block struct {
	// Rows are the table's rows. The protocol adds Entry.Controls known rows to them.
	Rows []Row
	// Questions is the number that the call counts. It exceeds the rows and controls if the block is
	// padded to MinRows, and can be lower for a resumed block: see [Query.Resize].
	Questions int
	// Entry is the block's journal entry. Prepare may set the fields that belong to the protocol,
	// which are stored before any payment.
	Entry *journal.Entry
	// Resumed means that an earlier run has written the entry.
	Resumed bool
	// Repeated means that the rows may have been sent before, in another query.
	Repeated bool
	// Failover means that the query may go to a second member while the first is unreachable.
	Failover bool

	// Stats takes the protocol's times and uploads.
	Stats Stats
	// Estimate may be set to describe the duration of a slow run, for events.
	Estimate string
}

// Progress returns the event for the progress of a phase of the block.
func (b *Block) Progress(phase string, done, total int64) base.Event {
	rows := fmt.Sprintf("rows %d to %d", b.Rows[0].Index+1, b.Rows[len(b.Rows)-1].Index+1)
	return base.Event{Phase: phase, Detail: rows, Done: done, Total: total}
}

// Stats has the traffic of a block in bytes, and the duration of its phases in milliseconds.
type Stats struct {
	Watch base.Stopwatch

	UploadBytes, KeyBytes, DownloadBytes int64

	Queue, Encode, Keygen, Encrypt, Upload, Execute, Attest, Decrypt, Total float64
}

// A Query is a prepared call. Its methods are not called concurrently.
type Query interface {
	// Digest covers everything that determines the answer. Members serve a call with the same content
	// again for free.
	Digest() abi.Digest
	// Request returns a new request with the fields that describe the question. The exchange sets
	// Call, SignatureOnly, WaitMs, Redeem, Part and Nonce.
	Request() *cerberusv1.RunRequest
	// Resize makes the query ask for only its first questions, because a quota or a balance has
	// shrunk. If it returns false, the query is released, and a smaller block is prepared instead.
	// It must do so if that would cut off controls. questions is at least MinRows.
	Resize(questions int) bool

	// AnswerBytes returns the length of the answer.
	AnswerBytes() int
	// Check validates an answer of that length, without using a secret.
	Check(answer []byte) error
	// Statement returns the digest that a member signs, given those of the seal's record and the
	// answer. It must cover both, and the question.
	Statement(record, answer abi.Digest) abi.Digest

	// Release revokes the uploads, and frees all that Open does not need. It is called once, and
	// before Open, so that no call depends on a score. ctx may have ended.
	Release(ctx context.Context)
	// Open returns a reply for each answered row of the block, without its controls and padding. It
	// makes no call. If a control has failed, it returns [base.ErrVerification].
	Open(ctx context.Context, answer SignedAnswer) ([]any, error)
}

// An Uploader is a [Query] that needs blobs in the cluster. Unless its block is resumed, it may
// defer the encryption to Upload, before which only Release is called.
type Uploader interface {
	Query

	// Upload sends the blobs, each through a call of upload.
	Upload(ctx context.Context, upload UploadFunc) error
	// Restore sends the blobs again that other processes can have revoked.
	Restore(ctx context.Context) error
}

// An UploadFunc calls send, and repeats it while a node restarts. member reaches the member that is
// expected to answer, and is nil if that is not connected.
type UploadFunc func(send func(member cerberusv1connect.BlobServiceClient) error) error
