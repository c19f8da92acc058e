// Package convert imports a language model in the Hugging Face format as a Brain, without a
// compiler.
//
// [Import] reads the model's configuration, tokeniser, chat template and safetensors. It quantises
// the weights, and adds a description of the model to a prebuilt copy of plugins/language. The same
// files and options give the same Brain on every machine.
//
// A model is refused if the Brain would compute anything else than the transformers library does,
// apart from quantisation. The error names the setting or tensor.
//
// `make brains` rebuilds the guest after a change to its sources, the SDK or the Go version.
package convert
