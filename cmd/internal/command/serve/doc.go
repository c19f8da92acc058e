// Package serve has the commands through which programs and browsers ask: "serve", "mcp", "pipe"
// and "web". Their protocols are in cmd/internal/frontend.
//
// It may use cli and the packages that own its subject, but no other command package.
package serve
