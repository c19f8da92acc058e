// Package phases names the phrases in client.Event.Phase that frontends act on. Package client
// documents them, and other programs compare them too, so their texts must not change.
package phases

// Waits, whose Detail has the cause.
const (
	WaitForNode    = "wait for the node"
	WaitForMachine = "wait for a machine"
	WaitForBooking = "wait for the booking"
)

// Warnings, whose Detail has the text.
const (
	PayAgain       = "pay again"
	ShortBlocks    = "short blocks"
	FewControls    = "few controls"
	KeptVersion    = "kept version"
	MembersChanged = "members changed"
)

// The events of a stream with failover, whose Detail has the cause.
const (
	// Overdue means that the stream is held up by a member that is absent, silent or slow.
	Overdue = "overdue"
	// Loss reports a payment that has bought no answer. Done has its rows, and Total its amount in
	// millionths of a unit.
	Loss = "loss"
)

// The steps of a long block.
const (
	EncodeBlock = "encode block"
	UploadBlock = "upload block"
	RunBlock    = "run block"
)

// Encrypt follows the encoding of a task's rows.
const Encrypt = "encrypt"

// The parts of a task's upload. The name of an input follows UploadInputPrefix.
const (
	UploadKeys        = "upload evaluation keys"
	UploadInputPrefix = "upload encrypted "
)

// The steps of a language Brain. Other Brains with weights also have FetchModel.
const (
	FetchModel = "fetch model"
	LoadModel  = "load the model on the nodes"
	ReadPrompt = "read prompt"
	PadAnswer  = "pad answer"
)

// The steps of a search. The name of a library's part follows FetchPartPrefix.
const (
	FetchPartPrefix = "fetch the "
	CheckNodes      = "check the nodes"
	ReadPassages    = "read passages"
)
