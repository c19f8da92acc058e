// Package mandate implements the authorization of forwarded commands: it checks that a command
// matches the signed call of the client in whose name it is proposed.
//
// Clients can call any node, but only the leader writes the log. A follower forwards the
// command together with the client's call, and [Check] verifies that the signature is the
// client's and that the command is the one that the call requests. A node can therefore relay
// a client's requests but cannot forge them.
//
// Check tests neither the client's permissions nor the freshness of the call. The replicated
// state checks permissions and consumes the nonce when it applies the command.
//
// # Caveats
//
// Some fields come from the forwarding node's own work and not from the call, such as the
// Plans of a module and the holders of a blob. Each function lists these fields. They are
// trusted as far as that node's own commands are.
package mandate
