// Package openai serves a chat Brain through the chat completions API of OpenAI, so that existing
// programs can send it prompts that no node can read.
//
// The server runs on the user's machine and sees the plaintext. It accepts only requests that pass
// [loopback.Guard] and carry its key.
//
// # Callers do not influence the calls to nodes
//
// A node sees when the calls for an answer begin and end. If these times followed the text, the
// Brain's author could use them to signal the prompt. Therefore:
//
//   - Only the server's shutdown cancels an answer. A caller that disconnects loses the text, and
//     the next request waits until the work is complete.
//   - Streamed text passes through a buffer, so a slow caller delays no call.
//   - A response ends only after the last call, so a caller's next request cannot reveal when the
//     text ended. In strict mode it also begins only then, and no masks are prepared afterwards.
//   - A prompt that the Brain refuses, or that does not fit in strict mode, gives a response with
//     status 200, a refusal and no text. The author controls both outcomes, and an error would make
//     most programs stop or retry.
package openai
