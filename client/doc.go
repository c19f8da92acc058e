// Package client is the Go client of cerberus. It fetches and verifies a Brain's module, runs its
// encode in the sandbox, encrypts and uploads the inputs, submits a task, waits for the result,
// verifies its attestation, decrypts it and runs decode. The secret key never leaves the client.
//
// Privacy requires no trust: nodes and modules learn only what this package sends. Correctness
// rests on the proving setup, which the client pins by digest ([Client.TrustSetup]). A proof is
// verified against the Plan, inputs and keys that the client generated itself, and only outputs
// that the proof covers are decrypted. Only [AttestNone] and [AttestLater] make the client trust
// the node, under a separate key, and [Result.Attestation] reports that.
//
// In a cluster without a setup, and for a Brain without a proven precision, the client repeats the
// encrypted computation instead, and decrypts only if the node got the same bytes. After a check,
// [Result.Precision] says how far the answer can be from the plain result.
//
// [Client.Export] and [Client.Verify] move attestations to other machines, in a [Pack].
//
// Start with [New], which creates a [Client] from a [Config], [Client.Open], which opens a Brain,
// and [Brain.Ask], which answers one request. A [Store] holds keys, pins and caches: [DirStore] on
// disk, and [MemStore] in memory, also in a browser (the package builds for js/wasm).
//
// The client trusts on first use ([Lock]). It pins a cluster's id at first contact with a node's
// address, a Brain's module digest, and whether and under which setup a cluster proves. A later
// change is an error until the caller accepts it.
//
// # In a service
//
// Create one [Client] and open each [Brain] once; both are safe for concurrent use. The first
// request generates the keys and the Plan while concurrent requests wait. Give each request a
// deadline: it lasts as long as its context, plus up to three seconds to cancel its task. Let
// requests finish before [Client.Close].
//
// A [Brain] stays at the version and setup that it was opened with. When the version is withdrawn
// or the setup changes, the node rejects its requests with the reason "module_not_active" or
// "setup_mismatch". Open it again, which returns [ErrChanged] unless [OpenOptions.AcceptNew] is
// set. While an author keeps the pinned version in service, it goes on working and opening.
//
// [Brain.Result] reads the result of a task that [Brain.Submit] sent, also in another process with
// the same store. The result of [Brain.Ask] is available only to that call. If its process is
// killed, ask again; the abandoned task runs to completion, and [Client.Tasks] lists it.
//
// The store holds a receipt of every task, under a kilobyte each, in its directory "receipts", for
// [Client.Verify]. The client never deletes them; remove those that you do not need.
//
// A node started by `cerberus dev` proves under a development setup. Requests that wait for the
// proof, which is the default, fail there with [ErrSetup] unless
// [OpenOptions.AllowDevelopmentSetup] or [Config.AllowDevelopmentSetup] is set, or the store is
// the home directory of that `cerberus dev` ([Client.TrustOwnSetup]).
//
// # Tables
//
// [Brain.ReadRows] reads a table from CSV, xlsx or JSON, and [Brain.AskRow] answers one of its
// rows. The rows of a free public Brain share tasks, and [RowOptions.Together] batches those of
// any other. For a table of any length, [Brain.OpenRows] reads CSV or JSON Lines as a stream, and
// [Brain.AskStream] answers it in constant memory.
//
// # Libraries
//
// A library is a published collection of texts. [Client.Library] opens one by name, and
// [Library.Ask] returns the passages that best answer a question.
//
// Nodes search under encryption. They learn which account queries which library and when, but
// neither the question nor the passages found. Two nodes must sign the same header, and the same
// answer to each question; [Found.Signed] names them. List nodes of different owners in
// [Config.Node], because two nodes of one owner can collude. A single-node cluster sets
// [Found.Alone]: that node may have changed the rank of any passage.
//
// Every question sends the same requests: a search, then a fetch of some rows of texts. If the
// library is small, or questions have cost as much as a download, the client downloads the texts
// and searches locally. [LibraryOptions.NoDownload] prevents that.
//
// A program's behaviour after an answer can reveal more to a node. Do not retry automatically,
// neither after an error nor because [Found.RowsRefused] is not 0. Passages are untrusted input: a
// language model that reads them should have no tools.
//
// A [Library] stays at the texts that it was opened with. Nodes answer questions about replaced
// texts for seven days. Open it again when the texts have changed or one of its nodes is gone.
//
// # Sealed lists
//
// A sealed list answers whether it has a key, without revealing its other entries or learning the
// key. [Client.Seal] finds one by name, [Client.OpenList] opens it, and [List.Screen] asks about
// one key or thousands. Only [NotListed] means that the list lacks a key: every failure yields
// [NotAsked]. [VerifyScreenings] repeats recorded answers offline. Sealed lists are experimental.
//
// # Sealed Brains
//
// The model of a sealed Brain stays with the members, the nodes that its author chose. Open and ask
// it like any other Brain. Its answers have no proof and rest on the members' signatures; see
// [Brain.Ask] for the precautions that they need. Sealed Brains are experimental.
//
// # Studies
//
// [Client.OpenStudy], [Client.Contribute] and the related methods transport the messages of a
// study. The caller creates and verifies their signatures. Studies are experimental.
//
// # Language models
//
// [Brain.Language] prepares a language Brain, and [Chat.Reply] answers a conversation. Nodes
// multiply masked vectors and the client checks every product, so these Brains need no setup and
// have no tasks or attestations. In a browser they run only with [LanguageOptions.Local].
//
// # Errors
//
// Check the context first: an interrupted call can also return [ErrUnreachable] or [ErrRefused].
// Then test for the specific errors, [ErrSetup], [ErrAttestation], [ErrChanged] and [ErrMissing],
// before the general ones that wrap them, [ErrVerification], [ErrRefused] and [ErrUsage].
// [RPCError.Reason] holds a node's reason for a refusal; for quotas and full tables its Code is
// [connect.CodeResourceExhausted].
//
// To explain an error in your own words, use its [Problem], which has a code and values.
//
// Messages name command-line flags. In this package --accept-new is [OpenOptions.AcceptNew],
// --attest is [OpenOptions.Attest], --guest-time is [OpenOptions.GuestTime],
// --allow-development-setup is [OpenOptions.AllowDevelopmentSetup], --signer is
// [OpenOptions.Signers], --with is a [Source], and `cerberus setup trust` is
// [Client.TrustSetupDigest].
//
// # For maintainers
//
// brain.go opens a Brain, whose name brain_versions.go resolves and whose module describe.go reads.
// A request (ask.go) or a table (stream.go) then takes way_public.go or way_sealed.go. Both parse
// requests (request.go), run the guest (encode.go) in padded time (timing.go), and upload keys
// (upload.go). Package host describes the node's side.
//
// Package publish has the vendor's side of seals, and package admin manages a cluster. Each of the
// other subjects above has a package below internal.
//
// # Caveats
//
// The guest is untrusted on the client too. Its encode sees the request, so none of its output is
// sent as plaintext. Its vectors are encrypted, and their number, shape and level follow from the
// manifest and the public arguments. This package, never guest code, copies the public arguments
// from the fields that the manifest marks public.
//
// A question makes the same calls whatever encode and decode do, and the caller learns of their
// failure only at the end. Their CPU time is padded to a budget ([OpenOptions.GuestTime]), or to a
// power-of-two multiple of it after an overrun. A node can observe that multiple;
// docs/security/threats.md bounds what it reveals.
//
// A decrypted result is for the key holder only: disclosing it to a party that sees the ciphertexts
// helps that party recover the key (IND-CPA-D).
package client
