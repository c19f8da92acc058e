package garbled

import "github.com/cerberus-host/cerberus/internal/seal/face"

// AnswerBytes returns the size of the answer to one garbled row of a module. It is 0 for a public
// or invalid module.
func AnswerBytes(module []byte) int {
	faces, err := face.Read(module)
	if err != nil || faces.Garbled == nil {
		return 0
	}
	return faces.Garbled.AnswerBytes()
}
