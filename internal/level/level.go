package level

// Features of level 1.
const (
	// AuditLog records administrative commands in the state.
	AuditLog = 1
	// QueueDeadlines fails tasks that no node leases in time.
	QueueDeadlines = 1
	// PartialPolicy changes some limits of the policy and keeps the others.
	PartialPolicy = 1
	// MultiplePlans stores one Plan per compiler version for the same module and arguments.
	MultiplePlans = 1
	// AdminRegistration lets admins register other authors' modules again, because a cluster that is
	// restored from a backup has no blobs.
	AdminRegistration = 1
	// ExtendedManifests allows tasks other than classification, and names with any characters.
	ExtendedManifests = 1
	// LimitedKeys allows key sets for fewer modulus levels than their parameter set has.
	LimitedKeys = 1
	// ProofNegotiation records in each task the newest proof version that its client can verify.
	ProofNegotiation = 1
)

// Features of level 2.
const (
	// Libraries are text collections for private search.
	Libraries = 2
)

// Features of level 3.
const (
	// Network adds receipts, units and licences.
	Network = 3
	// OperatorAccounts lets a node work for an account other than its own.
	OperatorAccounts = 3
	// SignedCommands stores the signer's signature with a command.
	SignedCommands = 3
)

// Features of level 4.
const (
	// DeferredProofs records whether a client waits for its proof, and treats a proof that it does
	// not wait for as a promise.
	DeferredProofs = 4
	// ResultConfirmation lets a client confirm that it has its result, so that the task can be
	// pruned early.
	ResultConfirmation = 4
	// InlineBlobs registers a task's blobs in the commands that submit and finish it.
	InlineBlobs = 4
	// BatchProofs is version 2 of proofs.
	BatchProofs = 4
)

// Features of level 5.
const (
	// Language allows language Brains, and models that are stored in several blobs.
	Language = 5
	// Vouchers books calls that are served outside the log.
	Vouchers = 5
	// Reversals lets admins reverse an issue of units, and records in the receipt of a correction
	// which receipt it corrects.
	Reversals = 5
	// Curves allows modules that import the host function "curves".
	Curves = 5
	// Reruns allows Brains whose results are checked by running the Plan again instead of by a proof.
	Reruns = 5
	// MixedPrimes allows the parameter set whose levels have primes of two sizes.
	MixedPrimes = 5
	// OperatorSetups allows a proving setup that the cluster's operator generated alone.
	OperatorSetups = 5
	// TimeRepair lets an admin set back a log time that is ahead.
	TimeRepair = 5
	// LiftedBans lets an admin lift a ban, and waives it for a task that no other node can take.
	LiftedBans = 5
	// LibraryEncoders allows libraries of format 2, which nodes of earlier levels cannot read.
	LibraryEncoders = 5
	// Seals are lists and Brains whose secret stays with the nodes that their author chose.
	Seals = 5
	// Studies are sums over the data of several owners, by secure aggregation.
	Studies = 5
)

// Features of level 6.
const (
	// Bootstrapping allows the parameter set for it, and the host functions "bound" and "diagonals".
	Bootstrapping = 6
	// Pools lets workers outside the cluster mine and validate.
	Pools = 6
	// RegisteredWork records the work of a Plan with its registration, and scales deadlines by it.
	RegisteredWork = 6
	// Exams records the scores of Brains on hidden test sets.
	Exams = 6
	// IdleLicences records the last use of each licence, so that idle ones can be reclaimed.
	IdleLicences = 6
)

// Features of level 7.
const (
	// Forests allows sealed Brains that evaluate decision trees exactly: their parameter set, and the
	// host function "forest".
	Forests = 7
	// StatedErrors allows sealed Brains whose outputs declare their difference from the trained model.
	StatedErrors = 7
	// VoterOutages excuses the assignments of workers when a voter fails, and counts no attempt for an
	// excused one.
	VoterOutages = 7
)

// Features of level 8.
const (
	// PublicErrors allows public Brains whose outputs declare their difference from the exact formula,
	// and Brains whose decode states the error of its answer.
	PublicErrors = 8
	// TypedRequests allows request fields that are arrays or Booleans.
	TypedRequests = 8
	// KeptVersions allows a Brain to keep earlier versions in service, and to retire a single one.
	KeptVersions = 8
	// RequestNumbers allows modules that import the host function "request_numbers".
	RequestNumbers = 8
	// DecodedInputs allows sealed Brains whose decode reads one of their inputs.
	DecodedInputs = 8
)

// Features of level 9.
const (
	// SummedProofs is version 3 of proofs.
	SummedProofs = 9
	// BoundedStorage prunes delivered answers when a disk or a quota is nearly full, and keeps proofs
	// for a stated time.
	BoundedStorage = 9
	// BackwardBounds allows the compiler that admits a Plan by the backward walk of its noise.
	BackwardBounds = 9
	// LongArrays allows array fields of more than 4,096 elements.
	LongArrays = 9
	// VectorAnswers allows answers whose numbers are vectors.
	VectorAnswers = 9
	// Diagonals allows the host function "diagonals" in parameter sets without bootstrapping.
	Diagonals = 9
	// CancelledProofs lets a client cancel the proof that it has stopped waiting for.
	CancelledProofs = 9
	// ChosenNumbers lets a client leave the number of a Brain to the log.
	ChosenNumbers = 9
)
