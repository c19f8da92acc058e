// Package bench implements `cerberus bench`, which measures a user's own machine or model. Area fhe
// compares the native engine with Lattigo, gpu the GPU engine with the native one, squeeze the
// compiler's Plans with its baseline, and import gives the costs of trained models.
//
// [Run] prints a table or JSON, and can record a file for each area. Measurements of nodes
// and clients are Go benchmarks, in test/bench and beside the code that they time.
package bench
