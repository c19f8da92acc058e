// Package support collects the bundle that an operator attaches to a bug report. It owns the files
// of the zip archive, and removes credentials from each text before that goes in.
//
// It may use client and redact, but not cli. It opens its connections through [Config].
package support
