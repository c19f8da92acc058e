package ckks

import "github.com/cerberus-host/cerberus/internal/seal/face"

// ModuleRenewsKeys is [RenewsKeys] for a module. It is false for a public or invalid one.
func ModuleRenewsKeys(module []byte) bool {
	faces, err := face.Read(module)
	return err == nil && RenewsKeys(faces)
}
