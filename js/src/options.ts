/** Options of `Client.open`. Amounts are decimal strings in units. */
export interface ClientOptions {
  /** The node's address, or several. The default is `$CERBERUS_NODE`, then the local port 7411. */
  node?: string | readonly string[] | undefined
  /** The directory of keys, pins and caches. The default is that of the command line. */
  home?: string | undefined
  /** The file of the signing key. The default is `$CERBERUS_IDENTITY`, then the home's. */
  identity?: string | undefined
  /** The most that this client spends in total. By default it asks only free Brains. */
  budget?: string | undefined
  /** The price limit of a question. The default is that of the key's allowance. */
  maxPrice?: string | undefined
  /** The account that pays, if it gave this key an allowance. */
  payer?: string | undefined
  /** How answers are checked. The default is `wait` if the cluster proves, or else `rerun`. */
  attest?: 'wait' | 'later' | 'rerun' | 'none' | undefined
  /**
   * Let strangers' bonded pools work on priced questions. They can keep the ciphertexts, evaluation
   * keys, public arguments and your address. `attest` cannot then be `later` or `none`.
   */
  outsource?: boolean | undefined
  /** The name of the secret key. */
  key?: string | undefined
  /** The declared regions in which tasks and their data must stay. */
  region?: string | readonly string[] | undefined
  /** Accept proofs under any development setup, whose creator can forge them. */
  allowDevelopmentSetup?: boolean | undefined
  /** Accept a Brain, node or cluster that changed since its first use. */
  acceptNew?: boolean | undefined
  /** Accept the word of one member of a seal, where a second one is absent. */
  oneNode?: boolean | undefined
  /** Whether sealed trees may answer a table in long blocks; true by default. */
  longBlocks?: boolean | undefined
  /** Decrypt at most 4,096 sealed scores with each key. Set it if the vendor sees your decisions. */
  limitKeyUse?: boolean | undefined
  /**
   * When to ask sealed trees for garbled rows; by default if they are faster. `always` generates no
   * CKKS key, and refuses Brains without garbled rows.
   */
  garbled?: 'auto' | 'always' | 'never' | undefined
  /** Ask only Brains and lists that this address has sealed, instead of pinning their authors. */
  author?: string | undefined
  /**
   * The address of a seal's member that must sign every answer, or several of which one must.
   * Without it, the author chooses both signers. Public Brains, lists and libraries are then refused.
   */
  signer?: string | readonly string[] | undefined
  /** How long a call waits for a node that is starting or has no leader, such as `10s`. */
  wait?: string | undefined
  /** The path of the cerberus program. The default is `programPath()`. */
  program?: string | undefined
}

/** Options of every call. */
export interface CallOptions {
  /** Cancels the call. `AbortSignal.timeout` sets a timeout. */
  signal?: AbortSignal | undefined
}

export interface DescribeOptions extends CallOptions {
  /** A tag such as `de`, for titles and the names of labels. */
  language?: string | undefined
}

export interface FindOptions extends DescribeOptions {
  /** The number of matches; 5 by default. */
  limit?: number | undefined
}

export interface AskOptions extends DescribeOptions {
  /** A digest from `describe`. The call fails if the Brain runs another module. */
  module?: string | undefined
}

export interface RowsOptions extends AskOptions {
  /**
   * Rows share tasks, and so proofs and prices, unless this is false. If it is true, a free Brain's
   * tasks are filled even if that more than doubles the stated error.
   */
  together?: boolean | undefined
  /** The column of each field that has another name than its column. */
  columns?: Readonly<Record<string, string>> | undefined
  /** The columns to leave out. */
  ignore?: readonly string[] | undefined
  /** The decimal separator of CSV text; detected by default. */
  decimal?: '.' | ',' | undefined
  /** Fail with a `RowError` if a row is refused, where possible before anything is sent. */
  strict?: boolean | undefined
  /**
   * Receives the number of rows that are done, after each task or block. During long blocks it is
   * also called with their status, such as `run 40%, upload 12%`.
   */
  onProgress?: ((done: number, total: number, status?: string) => void) | undefined
}

export interface PredictOptions extends Omit<RowsOptions, 'strict'> {
  /** Whether a refused row throws, which is the default, or becomes null. */
  errors?: 'raise' | 'coerce' | undefined
}

export interface ScreenOptions extends CallOptions {
  /** The property of each key column that has another name in your objects; `a+b` joins two. */
  columns?: Readonly<Record<string, string>> | undefined
  /** The least similarity of a match, from 1 to 100. */
  threshold?: number | undefined
  /** A directory that keeps the answers for `cerberus verify`, and saves the quota next time. */
  record?: string | undefined
  /** Whether a key that was not asked throws, which is the default, or gets that status. */
  errors?: 'raise' | 'coerce' | undefined
}

/** Options of `chat`, as those of `cerberus chat`. */
export interface ChatOptions extends CallOptions {
  /** A digest from `describe`. The call fails if the Brain runs another module. */
  module?: string | undefined
  maxTokens?: number | undefined
  /** 0 always takes the most likely token. */
  temperature?: number | undefined
  topP?: number | undefined
  topK?: number | undefined
  /** Makes sampling repeatable. */
  seed?: number | bigint | string | undefined
  /** Up to four strings before which the text ends. */
  stop?: readonly string[] | undefined
  /** Hides the length of the reply, whose text then arrives at the end. */
  strict?: boolean | undefined
  /** Pads the new messages to this number of tokens, which hides their length. */
  promptTokens?: number | undefined
}

export interface RegisterOptions extends CallOptions {
  /** The path of the model; by default NAME.model beside the module. */
  model?: string | undefined
  /** The Brain number; by default the one with the module's name, or else the first free one. */
  brain?: number | undefined
  /** Goes on offering the active version to the clients that pinned it. */
  keepPrevious?: boolean | undefined
  /** Stops those clients. If that version has recent tasks, one of the two options is needed. */
  withdrawPrevious?: boolean | undefined
}

/** Options of `LocalNode.start`. */
export interface LocalNodeOptions extends CallOptions {
  /** The directory of keys and caches. By default it is temporary; a kept one starts faster. */
  home?: string | undefined
  /** The directory of the node's state. By default it is temporary; a kept one starts faster. */
  dataDir?: string | undefined
  /** Whether the node proves its results; true by default. Without proofs it starts faster. */
  proofs?: boolean | undefined
  /** A directory of built Brains to use instead of the shipped ones. */
  brains?: string | undefined
  /** Language models to add: names on the Hugging Face Hub, directories or modules. */
  models?: readonly string[] | undefined
  /** The path of the cerberus program. The default is `programPath()`. */
  program?: string | undefined
}
