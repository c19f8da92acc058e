apiVersion: v2
name: cerberus
description: A cluster of cerberus nodes, which compute on encrypted data
type: application
version: 0.1.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/cerberus-host/cerberus
