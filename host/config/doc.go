// Package config loads and validates a node's configuration. Flags override environment
// variables, which override the configuration file, which overrides the defaults.
//
// [Settings] lists every setting with its file key, environment variable and flag. The command
// line and the documentation are generated from that table. [Load] merges the sources and returns
// a validated [Config].
//
// The file is a single JSON object. Unknown and duplicate keys are errors, so that a misspelled
// limit is not silently ignored:
//
//	{"data_dir": "/var/lib/cerberus", "listen": "127.0.0.1:7411", "workers": 2}
//
// Limits that all replicas must apply identically (quotas, attempts, who may submit tasks) live in
// the replicated state. Their settings here are read only when the cluster is created.
//
// The configuration contains no secrets; keys are stored in separate files.
package config
