// Package spec describes an imported language model to the guest in plugins/language: the shape of
// the transformer, the names of its tensors and the chat template.
//
// The importer encodes a [Spec] and a tokeniser table with [Pack] and stores the result in the
// guest's memory, where [Unpack] reads it. Both are always built from the same sources, so the
// encoding has no version. The package is compiled into the guest and must not import fmt or abi.
package spec
