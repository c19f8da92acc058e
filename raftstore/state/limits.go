package state

import "github.com/cerberus-host/cerberus/abi"

// Limits of one entry. An entry beyond them is refused and changes nothing.
const (
	// EntryBytesMax bounds an encoded command.
	EntryBytesMax = 257 << 10
	// BodyBytesMax bounds the body inside a command.
	BodyBytesMax = 256 << 10
	// NonceBytesMin and NonceBytesMax bound the nonce of a request.
	NonceBytesMin = 16
	// NonceBytesMax is the upper bound of the length of a nonce.
	NonceBytesMax = 32
	// RequestTTLMaxMS bounds how far ahead of log time a request may expire, so that the
	// table of seen requests stays small.
	RequestTTLMaxMS = 60 * 60 * 1000
	// LeaseMaxMS bounds the length of a lease.
	LeaseMaxMS = 24 * 60 * 60 * 1000
	// BatchMax bounds how many records one expiring or pruning command may touch.
	BatchMax = 1024
	// FailureBytesMax bounds the message of a failed attempt.
	FailureBytesMax = 512
	// IdempotencyKeyBytesMax bounds an idempotency key.
	IdempotencyKeyBytesMax = 64
	// ArgsMax bounds the public arguments of one task.
	ArgsMax = abi.FieldsMax
	// ConstantsMax bounds the constant blobs of one variant.
	ConstantsMax = 16
	// TimingsMax bounds the timings of a finished task.
	TimingsMax = 32
	// CountersMax bounds the counters of a finished task.
	CountersMax = 64
	// SignatureBytes is the length of a validator's signature.
	SignatureBytes = 65
	// ReasonBytesMax bounds the reason of a rejecting verdict.
	ReasonBytesMax = 40
	// FirstAdminsMax bounds the admins that a cluster begins with.
	FirstAdminsMax = 64
	// AlternativesMax bounds the tasks that a lease may name beside the first one.
	AlternativesMax = 32
	// ConfirmMax bounds the tasks that one ConfirmTasks may name.
	ConfirmMax = 256
	// HoldingsMax bounds the blobs that one HoldBlobs may name.
	HoldingsMax = 256
	// RegionsMax bounds the regions that a blob or task may be bound to.
	RegionsMax = 16
	// EndpointBytesMax bounds the endpoint of a node.
	EndpointBytesMax = 255
	// TakingsMax bounds the accounts that one CorrectUnits takes from.
	TakingsMax = 16
	// TokenLifeMaxMS bounds how far ahead of log time a token may expire.
	TokenLifeMaxMS = 7 * 24 * 60 * 60 * 1000
	// ChallengeMaxMS bounds how long a challenge may wait for its answer. Once it has one, it
	// waits as long for its validator.
	ChallengeMaxMS = 60 * 60 * 1000
	// RoundsMax bounds the rounds of a challenge.
	RoundsMax = 1 << 20
)

// Limits of the tables.
const (
	// AccountsMax bounds the addresses that hold a role.
	AccountsMax = 1 << 16
	// BlobsMax bounds the committed blobs.
	BlobsMax = 1 << 18
	// BlobBytesMax bounds one blob.
	BlobBytesMax = 1 << 40
	// VersionsMax bounds the versions of one Brain; the oldest removed one is evicted.
	VersionsMax = 32
	// TasksMax bounds the tasks that are kept, ended ones included.
	TasksMax = 1 << 17
	// PromisesMax bounds the proofs that are promised and not made yet.
	PromisesMax = TasksMax / 4
	// PromisesPerClientMax bounds those of one client's tasks.
	PromisesPerClientMax = 1 << 12
	// UnfetchedMax bounds the answers that are kept for their clients even when space is short.
	UnfetchedMax = TasksMax / 4
	// UnfetchedPerClientMax bounds those of one client.
	UnfetchedPerClientMax = 1 << 12
	// PaidUnconfirmedMax is the number of paid and unconfirmed answers at which a client gets no more
	// priced tasks. Releases up to 0.8.0 confirm no proven answer, so it must last for a retention.
	PaidUnconfirmedMax = TasksMax / 8
	// RequestsMax bounds the remembered requests.
	RequestsMax = 1 << 20
	// ConductsMax bounds the addresses with a record as miner or validator. Further addresses are
	// counted in the totals only.
	ConductsMax = AccountsMax
	// MarksKept is how many of a miner's latest slash marks are kept; all are counted.
	MarksKept = 16
	// NodesMax bounds the members of the cluster.
	NodesMax = 4096
	// VotersMax bounds the nodes that are to vote: each acknowledged command waits for more
	// than half of them.
	VotersMax = 7
	// TokensMax bounds the tokens that are waiting for their nodes.
	TokensMax = 64
	// MinersPerBrainMax bounds the miners that have a seat at one Brain.
	MinersPerBrainMax = 1792
	// ValidatorsPerBrainMax bounds the validators that have a seat at one Brain.
	ValidatorsPerBrainMax = 256
	// SeatIdleMS is how long a seat may be unused before another node may take it.
	SeatIdleMS = 24 * 60 * 60 * 1000
	// LeasesPerNodeMax bounds the tasks that one node runs or owes the proof of.
	LeasesPerNodeMax = 1024
	// HoldersMax bounds the nodes that one blob's record names.
	HoldersMax = 32
	// ChallengesMax bounds the challenges that are open.
	ChallengesMax = 4096
	// ChallengesPerValidatorMax bounds those that one validator has open.
	ChallengesPerValidatorMax = 64
	// UnitsMax is the maximum supply, in micro-units.
	UnitsMax = 1<<63 - 1
	// PursesMax bounds the accounts that have units.
	PursesMax = 1 << 18
	// AllowancesMax bounds the allowances, AllowancesPerPayerMax those of one account.
	AllowancesMax         = 1 << 16
	AllowancesPerPayerMax = 1 << 10
	// CorrectionsMax bounds the corrected payments of two days plus all reversed issues.
	CorrectionsMax = 1 << 16
	// VerdictsMax bounds the verdicts about one proof: each side one short of a quorum, plus the
	// deciding verdict.
	VerdictsMax = 2*VerdictQuorumCeiling - 1
)

// Defaults and ceilings of a [Policy].
const (
	// LiveTasksPerClientDefault is how many tasks one client may have queued or running.
	LiveTasksPerClientDefault = 256
	// LiveTasksDefault is how many tasks may be queued or running in total.
	LiveTasksDefault = 8192
	// LiveTasksCeiling is the most that a policy can allow.
	LiveTasksCeiling = 1 << 16
	// AttemptsDefault is how often a task is leased before it counts as failed.
	AttemptsDefault = 3
	// AttemptsCeiling is the most that a policy can allow.
	AttemptsCeiling = 16
	// BlobBytesPerOwnerDefault is how many bytes of blobs one owner may have committed.
	BlobBytesPerOwnerDefault = 64 << 30
	// VerdictQuorumDefault is how many validators have to agree about a proof.
	VerdictQuorumDefault = 1
	// VerdictQuorumCeiling is the most that a policy can ask for.
	VerdictQuorumCeiling = 32
	// ProofDeadlineDefaultMS is how long a node may take for a proof. It is long, because
	// results come faster than their proofs and the proofs then wait on the node.
	ProofDeadlineDefaultMS = 30 * 60 * 1000
	// VerdictDeadlineDefaultMS is how long a proof waits for its verdicts.
	VerdictDeadlineDefaultMS = 60 * 60 * 1000
	// QueueDeadlineDefaultMS is how long a task may wait for a node.
	QueueDeadlineDefaultMS = 24 * 60 * 60 * 1000
	// QueueDeadlineMaxMS is the most that a policy can allow.
	QueueDeadlineMaxMS = 30 * 24 * 60 * 60 * 1000
	// PromiseMS is the time allowed for a deferred proof.
	PromiseMS = 24 * 60 * 60 * 1000
	// ProofAttemptsDefault is how many proofs of one task are tried.
	ProofAttemptsDefault = 3
	// ProofAttemptsCeiling is the most that a policy can allow.
	ProofAttemptsCeiling = 16
	// BlobCopiesDefault is how many nodes hold a blob before a task may name it.
	BlobCopiesDefault = 2
	// BlobCopiesCeiling is the most that a policy can ask for.
	BlobCopiesCeiling = 7
)

// timeMaxMS is the end of the year 9999; no stamp lies beyond it.
const timeMaxMS = 253402300799999
