// Package shipped recognises the Brains of package plugins by their weights.
//
// Clients know limits of these Brains that a module cannot declare, such as the language that it
// reads. Those limits were measured on the weights, and so hold for every module that has them,
// including the earlier ones that users have pinned. A name would prove nothing, because any author
// can choose it.
package shipped

import "github.com/cerberus-host/cerberus/abi"

// The names of the shipped Brains.
const (
	Digits         = "digits"
	Emotion        = "emotion"
	Medical        = "medical"
	Sentiment      = "sentiment"
	SentimentLarge = "sentiment-large"
)

// Name returns the name of the shipped Brain whose weights a module has, or "" if there is none.
func Name(m *abi.Manifest) string {
	if m.Model == nil {
		return ""
	}

	switch m.Model.Digest.String() {
	case "sha256:1ebaecd14e5bb97a59da4e7a22529d9957b034cd8d1c8cade82d59f7835a3112":
		return Digits
	case "sha256:e0e9fc620d82e35af77e064d6d44061a245a01f57a3514599e442c2ac6ff035e":
		return Emotion
	case "sha256:05c2f1e220ac2fd4dafd694109da64c76a2387b20f82727ed6783ea9d8fe2b6f":
		return Medical
	case "sha256:d883b39e5b0efcc85631c4ee9e58ccf1101047dc117a8394182be5456a241fd2":
		return Sentiment
	case "sha256:978cdb9fa698a90f66d5e57e1d223c53818496bc49fbb67a0c4e6860bb5b0dce":
		return SentimentLarge
	default:
		return ""
	}
}
