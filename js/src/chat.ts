import type { Pipe, Stream } from './pipe.js'
import type { Reply } from './results.js'

/**
 * A reply that is being written. Await it for the whole reply, or iterate over it for the pieces
 * of its text. Leaving the loop early cancels the call.
 */
export interface ChatStream extends Promise<Reply>, AsyncIterable<string> {}

/** Starts a chat call. Pieces are buffered, so a slow reader does not show in the node's timing. */
export function startChat(pipe: Pipe, fields: object, signal: AbortSignal | undefined): ChatStream {
  const pieces: string[] = []
  const readers: (() => void)[] = []
  const wake = () => {
    for (const resume of readers.splice(0)) resume()
  }
  const stream: Stream = {
    onText(text) {
      pieces.push(text)
      wake()
    },
  }
  const reply = pipe.call<Reply>('chat', fields, signal, stream)
  let done = false
  const finish = () => {
    done = true
    wake()
  }
  reply.then(finish, finish)

  async function* iterate(): AsyncGenerator<string> {
    try {
      for (let next = 0; next < pieces.length || !done; ) {
        const piece = pieces[next]
        if (piece === undefined) {
          await new Promise<void>((resume) => readers.push(resume))
        } else {
          next++
          yield piece
        }
      }
      await reply
    } finally {
      stream.cancel?.()
    }
  }
  return Object.assign(reply, { [Symbol.asyncIterator]: iterate })
}
