package spec

// Costs describes the resources and the precision of a Brain's Plan.
type Costs struct {
	Params string `json:"params"`
	Levels int    `json:"levels"`
	// Bootstraps and Steps, the number of FHE steps, are set with [Options.Bootstrap].
	Bootstraps int   `json:"bootstraps,omitempty"`
	Steps      int64 `json:"steps,omitempty"`
	// KeyBytes are sent once, UploadBytes and DownloadBytes with each request.
	KeyBytes      int64 `json:"key_bytes"`
	UploadBytes   int64 `json:"upload_bytes"`
	DownloadBytes int64 `json:"download_bytes"`
	// NodeBytes is the memory of a node for one run: keys, constants and registers.
	NodeBytes int64 `json:"node_bytes"`
	// The scores are off by at most 2^-bits of their bound: ProvenBits holds for any node whose proof
	// is accepted, and HonestBits for an honest one.
	ProvenBits int `json:"proven_bits"`
	HonestBits int `json:"honest_bits"`
	// RunUS and ProveUS are microseconds of one core, predicted.
	RunUS   int64 `json:"run_us,omitempty"`
	ProveUS int64 `json:"prove_us,omitempty"`
	// EncryptUS is the time of a client to encrypt the inputs.
	EncryptUS int64 `json:"encrypt_us,omitempty"`
	// Rows is the number of a table's rows that share a run, if the Plan is linear or for a block.
	Rows int `json:"rows,omitempty"`
	// MemberBytes is the --memory-bytes that a member needs for the Plan of a sealed Brain.
	MemberBytes int64 `json:"member_bytes,omitempty"`
	// MemoryBytes is the part of them that it uses.
	MemoryBytes int64 `json:"memory_bytes,omitempty"`
	// Layers are those of a network with several, in order.
	Layers []Layer `json:"layers,omitempty"`
}

// Layer is a matrix and the activation that follows it.
type Layer struct {
	// Makes has the shape of its result, such as 6x24x24.
	Makes string `json:"makes"`
	// Level is the level of its input.
	Level int `json:"level"`
	// RunUS are microseconds of one core, if they were measured.
	RunUS int64 `json:"run_us,omitempty"`
}
