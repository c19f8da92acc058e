package state

import "encoding/binary"

// A log entry is one command, or a batch of them: a byte that no command begins with, the
// version, the number of commands, and each with its length as four bytes.
const (
	batchMark        = 0x00
	batchVersion     = 1
	batchHeaderBytes = 4
	// BatchCommandsMax is how many commands an entry can hold.
	BatchCommandsMax = 1<<16 - 1
)

// JoinCommands returns the log entry of 1 to [BatchCommandsMax] encoded commands. One
// command alone is its own entry.
func JoinCommands(commands [][]byte) []byte {
	if len(commands) == 1 {
		return commands[0]
	}
	n := batchHeaderBytes
	for _, c := range commands {
		n += 4 + len(c)
	}
	entry := append(make([]byte, 0, n), batchMark, batchVersion)
	entry = binary.BigEndian.AppendUint16(entry, uint16(len(commands)))
	for _, c := range commands {
		entry = binary.BigEndian.AppendUint32(entry, uint32(len(c)))
		entry = append(entry, c...)
	}
	return entry
}

// SplitCommands returns the encoded commands of a log entry, as subslices. An entry that is not a
// batch, or is a malformed batch, is returned whole: [State.Apply] refuses the latter.
func SplitCommands(entry []byte) [][]byte {
	whole := [][]byte{entry}
	if len(entry) < batchHeaderBytes || entry[0] != batchMark || entry[1] != batchVersion {
		return whole
	}
	rest := entry[batchHeaderBytes:]
	count := int(binary.BigEndian.Uint16(entry[2:]))
	if count < 2 || count > len(rest)/4 {
		return whole
	}
	commands := make([][]byte, count)
	for i := range commands {
		if len(rest) < 4 || uint64(binary.BigEndian.Uint32(rest)) > uint64(len(rest)-4) {
			return whole
		}
		end := 4 + int(binary.BigEndian.Uint32(rest))
		commands[i], rest = rest[4:end:end], rest[end:]
	}
	if len(rest) > 0 {
		return whole
	}
	return commands
}

// ApplyEntry applies every command of the log entry at a position, in order, and returns one
// response for each. A command's index is the entry's position, or the next free one where commands
// have run ahead of entries: indexes are unique and follow from the log alone, but they are not
// positions in it.
func (s *State) ApplyEntry(position uint64, entry []byte) ([]Response, []Event) {
	commands := SplitCommands(entry)
	responses := make([]Response, len(commands))
	var events []Event
	for i, c := range commands {
		resp, changed := s.Apply(max(s.index+1, Index(position)), c)
		responses[i] = resp
		events = append(events, changed...)
	}
	return responses, events
}
