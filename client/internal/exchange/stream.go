package exchange

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const (
	// preparingBytesMax bounds the memory of the blocks that are prepared at once. A single block may
	// need more.
	preparingBytesMax = 2 << 30
	// largeUploadBytes is the upload from which on blocks take turns: see [Stream.AwaitUpload].
	largeUploadBytes = 2 << 30
)

// Config describes a [Stream]. The fields from AnswerMemory on are optional.
type Config struct {
	members.Config

	// Name and Price are those with which the Brain was opened.
	Name, Price string
	// Protocols has at least one protocol. The first is the fallback, which takes the rows that no
	// cheaper one can take, and is padded to its MinRows if necessary.
	Protocols []Protocol
	// Renew refreshes the Seal after a failed round. If the stream has begun, it may follow the
	// module to another name.
	Renew func(ctx context.Context, begun bool)
	// CheckAlone returns an error unless the user accepts the word of a seal's only member.
	CheckAlone func(*seal.Signed) error
	// OneNode accepts an answer without a second signature.
	OneNode bool
	// Signers, if not empty, must include the member that answers or the one that signs second.
	Signers members.Signers

	// Rows is the length of the table, or 0 if it is unknown.
	Rows int
	// Together allows several rows in one call.
	Together bool
	// Memory is the memory that this machine has available.
	Memory int64

	// AnswerMemory is shared by the streams of one author's Brains.
	AnswerMemory *AnswerMemory

	Journal  *journal.Journal
	Controls *Controls
	Session  *Session
	// Order lists the preferred members first. It has no effect with a Roster, and by default follows
	// from the client's address.
	Order []abi.Address
	// History continues that of earlier streams for the same table.
	History *History
	// ProxyWait is shared by the streams of a Brain. It holds the duration for which a proxy lets
	// members hold a request, once one has timed out.
	ProxyWait *atomic.Int64
	// Withdrawn reports whether the row with an index must no longer be paid for: see withdraw.go. It
	// excludes a Journal and Controls.
	Withdrawn func(index int) bool
}

// A Stream sends the rows of a table to the members of a seal. A single question is a stream of one
// block.
//
// One goroutine plans the blocks, which then run concurrently. Planning subtracts the quota that
// running blocks will use. When the rest does not cover a whole block, it waits for them, so a
// quota ends at one row and leaves no gap.
type Stream struct {
	cfg Config

	// fallback is the first of the protocols. regular is the one for most blocks, apart from bulk
	// protocols.
	protocols         []*protocol
	fallback, regular *protocol
	// size is the most rows of a regular block, and width the number of members that get blocks.
	size, width int

	pool    *members.Pool
	load    load
	history *History
	// throttle applies only if rows can be withdrawn.
	throttle throttle
	// preparing bounds the blocks that are encrypted or uploaded at once.
	preparing ctxmutex.Mutex
	// proven is set when a block has been answered, and inBulk while the latest block has a
	// [BulkProtocol].
	proven, inBulk atomic.Bool
	// uploaded, if not nil, is closed when the latest block with a large upload has ended it.
	uploaded chan struct{}
}

// A protocol is a [Protocol] with its limits.
type protocol struct {
	Protocol
	Limits

	// bulk is nil unless it is a BulkProtocol.
	bulk BulkProtocol
}

// NewStream returns a stream, which the caller must close. It sends nothing.
func NewStream(cfg Config) *Stream {
	cfg.ProxyWait = cmp.Or(cfg.ProxyWait, new(atomic.Int64))
	s := &Stream{cfg: cfg, history: cfg.History, pool: cfg.Session.newPool(cfg.Dial), size: 1}

	for _, p := range cfg.Protocols {
		bulk, _ := p.(BulkProtocol)
		s.protocols = append(s.protocols, &protocol{p, p.Limits(), bulk})
	}
	s.fallback = s.protocols[0]
	s.regular = s.fallback
	for _, p := range s.protocols {
		if cfg.Together && p.bulk == nil && !p.ResumeOnly && p.MaxRows >= s.size {
			s.regular = p
			s.size = p.MaxRows
		}
	}

	// The vouchers that a member may keep must not grow by dividing the rows among many streams.
	if cfg.Session != nil && cfg.Rows > 0 && cfg.Rows <= s.size && cfg.Controls == nil {
		s.size = cfg.Rows
		s.history = NewHistory(2 * s.questionsMax())
	}

	// Each block goes to two members. A member repays its copy of the keys if it gets as many bytes
	// of inputs.
	calls := int64(2 * ((cfg.Rows + s.size - 1) / s.size))
	width := calls
	if keys := s.regular.KeyBytes; keys > 0 {
		width = min(calls, calls*s.regular.UploadBytes/keys)
	}
	s.width = int(min(max(width, 2), int64(len(cfg.Seal.Terms().Record.Members))))

	// Two restarts may each cost the vouchers of a full window.
	if s.history == nil {
		s.history = NewHistory(2 * (2*s.width + 1) * s.questionsMax())
		s.history.bulkSlack = 2 * (s.width + 1)
	}

	blocks := min(preparingBytesMax, cfg.Memory/2) / max(1, s.regular.MemoryBytes)
	s.preparing = ctxmutex.NewCounting(int(min(max(blocks, 1), int64(runtime.GOMAXPROCS(0)+1))))
	return s
}

// Close closes the stream's connections. All jobs must have ended, but their answers may still be
// opened.
func (s *Stream) Close() { s.pool.Close() }

// Window returns the number of jobs that may run at once. Each member has a block to run and one in
// its queue, while a further one is encrypted. The first block runs alone, so that members who give
// no valid answers are paid for no other.
func (s *Stream) Window() int {
	switch {
	case s.fallback.Serial || !s.proven.Load():
		return 1
	case s.inBulk.Load():
		return s.width + 1
	case s.cfg.Withdrawn != nil:
		return min(2*s.width+1, s.throttle.jobsMax())
	default:
		return 2*s.width + 1
	}
}

// Lookahead returns the number of rows that Plan needs to see: the largest block, and enough to
// tell whether the rest fills another.
func (s *Stream) Lookahead() int {
	if s.size == 1 {
		return 1
	}

	most := 0
	for _, p := range s.protocols {
		if !p.ResumeOnly || s.cfg.Journal != nil {
			most = max(most, p.MaxRows)
		}
	}
	return most + s.regular.MinRows
}

// AwaitUpload waits until the latest planned job has ended its upload, if that has gigabytes. A
// member counts only the bytes that have arrived, so until then it could accept the next block
// without having room for both.
func (s *Stream) AwaitUpload(ctx context.Context) {
	if s.uploaded == nil {
		return
	}
	select {
	case <-s.uploaded:
	case <-ctx.Done():
	}
}

// ErrBusy means that the next job can be planned only when a running one has ended.
var ErrBusy = errors.New("wait for the running blocks")

// Plan returns the job for the first of some rows. There must be [Stream.Lookahead] of them, except
// at the end of the table. If other jobs are running, busy must be true, and Plan may return
// [ErrBusy].
func (s *Stream) Plan(ctx context.Context, rows []Row, busy bool) (*Job, error) {
	for _, old := range s.cfg.Journal.TakeSessions() {
		s.newRound().CloseLost(ctx, old.Member, old.Use, [typed.NonceBytes]byte(old.ID))
	}

	controls := s.cfg.Controls
	if controls != nil && len(rows) < s.Lookahead() {
		controls.endsAfter(len(rows))
	}

	f, err := s.planBlock(ctx, rows, busy)
	if errors.Is(err, errWithdrawn) {
		return &Job{rows: rows}, nil
	}
	if err != nil {
		return nil, err
	}

	bulk := f.protocol.bulk != nil
	s.inBulk.Store(bulk)
	if bulk && f.protocol.UploadBytes >= largeUploadBytes {
		uploaded := make(chan struct{})
		s.uploaded = uploaded
		f.endUpload = sync.OnceFunc(func() { close(uploaded) })
	}
	if controls != nil {
		controls.deal(f.Entry.Size, f.Entry.Controls, bulk)
	}
	return &Job{rows: f.Rows, first: f}, nil
}

// AskBlock has the first of some rows answered, and as many of the others as one block can take.
// The stream must not have [Config.Withdrawn].
func (s *Stream) AskBlock(ctx context.Context, rows []Row) (*Answer, error) {
	f, err := s.planBlock(ctx, rows, false)
	if err != nil {
		return nil, err
	}

	job := &Job{rows: rows, first: f, partial: true}
	answers, err := job.Run(ctx)
	if err != nil {
		return nil, err
	}
	return answers[0], nil
}

// questionsMax returns the most questions of a regular call.
func (s *Stream) questionsMax() int { return max(s.size, s.fallback.MinRows) }

// questionsMin returns the fewest questions of a call. A block with controls needs a row too.
func (s *Stream) questionsMin(p *protocol) int {
	if s.cfg.Controls != nil {
		return max(p.MinRows, 2)
	}
	return p.MinRows
}
