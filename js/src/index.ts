export type { ChatStream } from './chat.js'
export { Client } from './client.js'
export {
  AbortError,
  BudgetError,
  CerberusError,
  NotAskedError,
  ProcessError,
  RefusedError,
  RowError,
  UnreachableError,
  UsageError,
  VerificationError,
} from './errors.js'
export { LocalNode } from './local.js'
export type { Model, Prediction, Table } from './model.js'
export type * from './options.js'
export { programPath } from './program.js'
export type * from './results.js'
