module github.com/cerberus-host/cerberus/tools/api

go 1.26.0

toolchain go1.26.8

require (
	golang.org/x/exp v0.0.0-20260820142414-ca536658362e
	golang.org/x/tools v0.50.0
)
