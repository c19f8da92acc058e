package holdings

// Why is the reason that a blob was added to or removed from a node. The numbers are stored on
// disk and the names appear in signed texts: do not change either.
type Why uint8

// Why a blob came.
const (
	// Upload is a blob that a client sent to this node.
	Upload Why = 1
	// Copy is one that this node keeps because another one asked it to.
	Copy Why = 2
	// Run marks a blob that a task's run used or produced.
	Run Why = 3
	// Verification marks a blob that was used to verify a proof.
	Verification Why = 4
	// Read marks a blob that was read through this node.
	Read Why = 5
	// Repair is a good copy in the place of a damaged or lost one.
	Repair Why = 6
	// Found is one that was on the disk at a start, and not in the journal.
	Found Why = 7
)

// Why a blob went.
const (
	// Forgotten is one that the cluster forgot, or never recorded.
	Forgotten Why = 65
	// Evicted is a copy that made room; others have it.
	Evicted Why = 66
	// Damaged is one whose bytes no longer had their digest.
	Damaged Why = 67
	// Lost is one that was not on the disk any more.
	Lost Why = 68
	// Banned is one that may not lie where this node stands.
	Banned Why = 69
)

// String returns the word that stands in a holding.
func (w Why) String() string {
	switch w {
	case Upload:
		return "upload"
	case Copy:
		return "copy"
	case Run:
		return "run"
	case Verification:
		return "verification"
	case Read:
		return "read"
	case Repair:
		return "repair"
	case Found:
		return "found"
	case Forgotten:
		return "forgotten"
	case Evicted:
		return "evicted"
	case Damaged:
		return "damaged"
	case Lost:
		return "lost"
	case Banned:
		return "banned"
	default:
		return ""
	}
}

func (w Why) valid() bool { return w.String() != "" }

// went reports whether it is a reason for which a blob goes.
func (w Why) went() bool { return w >= Forgotten }
