// Package models finds, downloads and opens language models for the commands that import, serve,
// ask and chat with them, and tells the user what that costs.
//
// It may use cli, the gateway, modules and the packages below cmd/internal/language, but no command
// package.
package models
