import type { ErrorDetails, Screening, Sheet } from './results.js'

/** The base class of all errors of this package. Its message says what to do. */
export class CerberusError extends Error {
  override name = 'CerberusError'
  /** The class of the failure, which follows the exit codes of the command line. */
  readonly kind: ErrorDetails['kind']
  /** The cause, such as `number_range` or `brain_changed`. Later versions may add codes. */
  readonly code: string
  /** Details that depend on the code. They can quote a node or an author. */
  readonly values: Readonly<Record<string, string>>
  /** The rows that a failed call of `rows` or `predict` had finished, and may have paid for. */
  declare partial?: Sheet

  constructor(details: ErrorDetails, options?: { cause?: unknown }) {
    super(details.text, options)
    this.kind = details.kind
    this.code = details.code
    this.values = details.values
  }
}

/** A request or an option is invalid. The same call will fail again. */
export class UsageError extends CerberusError {
  override name = 'UsageError'
}

/** A row given to `predict` has no answer. `values` has its `index` and the code of the `cause`. */
export class RowError extends UsageError {
  override name = 'RowError'
}

/** A key of a list was not asked, so it may or may not be listed. `values` has the `cause`. */
export class NotAskedError extends CerberusError {
  override name = 'NotAskedError'
  /** The answers about all keys, of which some have the status `not asked`. */
  declare screening: Screening
}

/** The cluster, or a limit or a pin of this client, does not permit the call. */
export class RefusedError extends CerberusError {
  override name = 'RefusedError'
}

/** The call costs more than is left of the budget or the allowance. */
export class BudgetError extends RefusedError {
  override name = 'BudgetError'
}

/** A proof or a signature does not hold. Nothing was decrypted. */
export class VerificationError extends CerberusError {
  override name = 'VerificationError'
}

/** No node answers. The client stays usable, and the next call tries again. */
export class UnreachableError extends CerberusError {
  override name = 'UnreachableError'
}

/** The cerberus program is missing, cannot start, or ended during a call. */
export class ProcessError extends CerberusError {
  override name = 'ProcessError'
}

/** The call was canceled by its signal, whose reason is the `cause`, or by `close`. */
export class AbortError extends CerberusError {
  override name = 'AbortError'
}

/** Returns the error of the matching class for an error that the program reported. */
export function toError(reported: ErrorDetails): CerberusError {
  const details = { ...reported, text: nameOptions(reported.text) }
  if (details.code === 'key_not_asked') return new NotAskedError(details)
  switch (details.kind) {
    case 'usage':
      return new UsageError(details)
    case 'unanswered':
      return new RowError(details)
    case 'refused':
      return details.code === 'budget' || details.code === 'allowance'
        ? new BudgetError(details)
        : new RefusedError(details)
    case 'verification':
      return new VerificationError(details)
    case 'unreachable':
      return new UnreachableError(details)
    default:
      return new CerberusError(details)
  }
}

export function usageError(code: string, text: string, values = {}): UsageError {
  return new UsageError({ kind: 'usage', code, values, text })
}

export function processError(code: string, text: string, values = {}): ProcessError {
  return new ProcessError({ kind: 'failure', code, values, text })
}

/** Returns the error of a canceled call. Its cause is the reason of the signal, if that fired. */
export function abortError(signal: AbortSignal | undefined): AbortError {
  const text = 'the call was canceled; a question that was already sent stays paid'
  return new AbortError(
    { kind: 'failure', code: 'canceled', values: {}, text },
    signal?.aborted ? { cause: signal.reason } : {},
  )
}

/** Converts a name such as max-price or max_price to maxPrice. */
export function camelCase(name: string): string {
  return name.replace(/[-_]([a-z])/g, (_, letter: string) => letter.toUpperCase())
}

/** Replaces the program's flags in a message by the client's options, except in quoted commands. */
export function nameOptions(text: string): string {
  const flags =
    /`[^`]*`|--(budget|max-price|payer|attest|outsource|allow-development-setup|accept-new|one-node|author|signer|identity|decimal|region|keep-previous|withdraw-previous|node(?=\)))/g
  return text
    .replace(/--column "([^"=]*)=((?:\\.|[^"\\])*)"/g, 'the option columns: { "$1": "$2" }')
    .replace(/--column (\S+)=COLUMN/g, 'the option columns: { "$1": "COLUMN" }')
    .replace(/--ignore ("(?:\\.|[^"\\])*")/g, 'the option ignore: [$1]')
    .replace(/--garbled=(always|never)/g, 'the option garbled: "$1"')
    .replace(flags, (all, flag?: string) => (flag ? `the option ${camelCase(flag)}` : all))
}
