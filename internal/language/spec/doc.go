// Package spec describes an imported language model to the guest in plugins/language: the shape of
// the transformer, the names of its tensors and the chat template.
//
// The importer encodes a [Spec] and a tokeniser table with [Pack] and stores the result in the
// guest's memory, where [Unpack] reads it. Clients of other releases also read it from a library's
// encoder, so new fields go after the table. The package is compiled into the guest and must not
// import fmt or abi.
package spec
