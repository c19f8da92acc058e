// Results have the field names of the command line's --json output. They are passed on unchanged,
// so a later program can add fields. Amounts are decimal strings in units.

/** One of the known strings, or one that a later version adds. */
type Open<Known extends string> = Known | (string & Record<never, never>)

/** An error as the program reports it. */
export interface ErrorDetails {
  kind: Open<'failure' | 'usage' | 'refused' | 'verification' | 'unreachable' | 'unanswered'>
  code: string
  values: Record<string, string>
  text: string
}

/** What a client may spend, and what it has spent. */
export interface Budget {
  limit: string
  spent: string
  left: string
}

/** A Brain, a library or a sealed list, as the node lists it. Authors write these texts. */
export interface Match {
  name: string
  kind: Open<'brain' | 'library' | 'list'>
  /** Set if the model or the list stays with nodes that its author chose. */
  sealed?: true
  /** For a sealed Brain. If false, hide all results from its nodes, even yes-or-no decisions. */
  renews_keys?: boolean
  /** Empty for a library or a list. */
  task: Open<'classify' | 'regress' | 'text' | 'chat' | 'embed'>
  language_model: boolean
  title: string
  summary: string
  /** The uses that the author warns of. */
  not_for: string
  /** The price of a question, or of a block of tokens of a language model. */
  price: string
  /** The digest of the active version, for the option `module`. */
  module: string
}

/** The parts of an answer that the client computes alone, so that no proof covers them. */
export interface ClientOnly {
  numbers?: string[]
  label?: boolean
}

/** A Brain's description, checked against the digest of its module. */
export interface Description extends Match {
  version: string
  /** The fields that are sent in plaintext. */
  public_fields: string[]
  /** The columns of a table for this Brain. */
  columns: string[]
  /** The labels of a classifier. */
  classes: string[]
  /** The declared names of the answer's numbers. */
  numbers: string[]
  /** The length of those among `numbers` that are vectors. */
  lengths?: Record<string, number>
  /** The parts that the client computes alone for some or all requests. */
  client_only?: ClientOnly
  calibrated: boolean
  /** The groups of inputs that a sealed Brain gives as reasons. */
  reasons?: string[]
  /** The download for one garbled row, if the Brain offers those. */
  garbled_bytes?: number
  /** The columns and classes for each value of a public field that selects them. */
  variants: { when: Record<string, string>; columns: string[]; classes: string[] }[]
  /** The JSON Schema of a request. */
  schema: Record<string, unknown>
  /** A valid request, if the author gave one. */
  example: Record<string, unknown> | null
  /** The edition and the rules of a sealed list. */
  list?: ListInfo
  /** The author of a seal, and the last day on which it is valid. */
  author?: string
  last_day?: string
  /** The questions to a seal that the client has left; absent for its author, or if unknown. */
  quota?: number
}

/** The decrypted answer. Its numbers and vectors are fields beside the label. */
export interface Answer {
  label?: string
  confidence?: number
  text?: string
  [name: string]: string | number | number[] | undefined
}

/** How an answer was checked, as a state and as a sentence for the user. */
export interface Proof {
  state: Open<
    | 'proven'
    | 'operator'
    | 'trial'
    | 'rerun'
    | 'checked'
    | 'local'
    | 'members'
    | 'member'
    | 'signed'
    | 'none'
  >
  text: string
}

/** The reasons, largest first, that move the score of `target` from `baseline` to `score`. */
export interface Explanation {
  target: string
  scale: Open<'log-odds' | 'score' | 'number'>
  score: number
  baseline: number
  reasons: {
    input: string
    word?: string
    value?: string
    reference?: string
    effect: number
    error: number
  }[]
  sampled: boolean
  refused?: number
  unexplained?: string[]
  /** A sealed Brain's reasons are groups of inputs, and `main` has the most adverse in order. */
  grouped?: boolean
  main?: string[]
}

/** The result of a question. */
export interface Result {
  /** The option `why` sets one of these two. A sealed Brain with reasons always sets the first. */
  why?: Explanation
  why_error?: string
  task: string
  brain: string
  module: string
  answer: Answer
  /** The label in the words of the Brain's author. */
  label_name?: string
  not_for?: string
  proof: Proof
  /** The parts of the answer that `proof` does not cover. */
  client_only?: ClientOnly
  attestation: {
    state: Open<'verified' | 'rerun' | 'unverified' | 'members' | 'none'>
    /** How many nodes signed the answer of a sealed Brain. */
    members?: number
    /** The one among them that the option `signer` has required. */
    signer?: string
    setup: string
    kind: string
    prove_ms: number
    verify_ms: number
    proven_bits: number
    honest_bits: number
  }
  /** The author's name for the module. */
  version?: string
  /** For a sealed Brain. If false, hide all results from its nodes, even yes-or-no decisions. */
  renews_keys?: boolean
  /** For a sealed Brain: the protocol that answered. */
  protocol?: Open<'ckks' | 'garbled'>
  /** The fields that were sent in plaintext. */
  public_arguments: Record<string, string>
  /** The bounds on the answer's error that the proof guarantees; if `sampled`, only `scores`. */
  precision?: {
    /** For a sealed Brain: whether the errors also hold against the trained model. */
    model?: 'exact' | 'bounded' | 'approximate'
    scores: number
    /** That of a vector holds for each of its elements. */
    numbers?: Record<string, number>
    label?: string
    sampled?: boolean
    /** Set if the errors hold against the exact formula. An unchecked answer then has them too. */
    formula?: Open<'bounded' | 'sampled' | 'spot-checked'>
    /** Whether the label is open because of the Brain's own error, which no rerun removes. */
    borderline?: boolean
    /** Whether a sealed Brain may overflow, so that its error has no bound. */
    overflows?: boolean
  }
  bytes: { upload: number; keys: number; download: number }
  timings_ms: Record<string, number>
  /** The answer of an embedding model. */
  vector?: number[]
  /** Whether a language model read only the start of the text. */
  truncated?: boolean
  warnings?: string[]
  notices?: string[]
  /** The values that the request left out. */
  not_given?: { names: string[]; of: number }
  /** Absent if the question was free. */
  price?: string
  payer?: string
  receipt?: number
  /** Why the price was given back. */
  refund?: string
}

interface RowPosition {
  /** The position among the rows, from 0. */
  index: number
  /** The line in the table's text, from 1. */
  line: number
  /** The cells that the Brain does not take, which stayed on this machine. */
  columns?: Record<string, string>
}

/** A row with an answer. */
export interface AnsweredRow extends RowPosition, Omit<Result, 'proof' | 'not_for'> {
  /** How the answer was checked. */
  proof?: Proof
  error?: undefined
}

/** A row without an answer. */
export interface RefusedRow extends RowPosition {
  error: ErrorDetails
  answer?: undefined
}

/** A row of a table's result. Test `error` to tell the two kinds apart. */
export type Row = AnsweredRow | RefusedRow

/** The result of a table. */
export interface Sheet {
  rows: Row[]
  /** The number of tasks, each with one proof and one price. */
  tasks: number
  /** The number of rows without an answer. */
  refused: number
  /** For a sealed Brain: the number of rows that each protocol answered. */
  protocols?: { ckks: number; garbled: number }
  price?: string
  /** The columns that stayed on this machine. */
  ignored?: string[]
  not_for?: string
  /** Names the inputs without a column, and summarises the notices of the rows. */
  warnings?: string[]
}

/** An edition of a sealed list. */
export interface ListInfo {
  list: string
  /** The author's title, and note on the origin of the entries. */
  title?: string
  source?: string
  edition: number
  /** The digest of this edition. */
  header: string
  date: string
  last_day: string
  author: string
  entries: number
  /** The columns that make a key, each with its rule of matching. */
  keys: { column: string; rule: Open<'exact' | 'text' | 'digits' | 'name' | 'alike'> }[]
  /** The names of an entry's values. */
  values: string[]
  /** The number of questions that one key takes from the quota. */
  questions_per_key: number
  /** The price of one question; absent if questions are free. */
  price?: string
}

/** An entry of a sealed list. Its texts are the author's. */
export interface Entry {
  /** The entry's spelling, if the list's rule finds similar keys. */
  name?: string
  /** The likeness of `name` to the key, from 0 to 100. */
  similarity?: number
  /** The listed date, if the key has one beside other columns. */
  date?: string
  /** By the names in the list's `values`. */
  values?: Record<string, string>
}

/** A sealed list's answer about one key. A key that was not asked may or may not be listed. */
export type Listing = { key: string[] } & (
  | { status: 'listed' | 'alike'; entries: Entry[]; more?: boolean }
  | { status: 'not listed'; caveat?: string }
  | { status: 'not asked'; cause: string; reason: string }
)

/** The result of `screen`. */
export interface Screening extends ListInfo {
  /** In the order of the keys. */
  answers: Listing[]
  /** The number of answers with the status `not asked`. */
  not_asked: number
  /** The number of questions that the call took from the quota. */
  questions: number
  proof: Proof
  /** The price of all questions; absent if they were free. */
  cost?: { price?: string; payer?: string }
}

/** A part of a library's document. */
export interface Passage {
  title: string
  source: string
  /** The headings or the page. */
  place?: string
  text: string
  /** From 0 to 1; comparable only within a library. */
  score: number
  matched?: string
}

/** The result of a search. */
export interface Found {
  library: string
  serial: number
  author: string
  /** The best passage comes first. */
  passages: Passage[]
  /** Whether no passage seems to answer the question. Another call would reveal this to nodes. */
  no_fit: boolean
  searched: number
  way: Open<'asked' | 'downloaded'>
  /** A sentence on what the nodes could observe. */
  nodes_learned: string
  signed: { node: string; url: string }[]
}

/** A message of a conversation. */
export interface Message {
  role: 'system' | 'user' | 'assistant'
  content: string
}

/** The reply of a language model. */
export interface Reply {
  brain: string
  module: string
  text: string
  /** Whether the text reached the limit of tokens. */
  cut: boolean
  /** Whether the model read only the start of a message. */
  truncated: boolean
  /** Why the Brain could not read a message. The text is then empty. */
  refused?: string
  prompt_tokens: number
  tokens: number
  proof: Proof
  price?: string
  warnings?: string[]
}

/** A registered version of a Brain. */
export interface Registration {
  /** The Brain number. */
  brain: number
  name: string
  module: string
  plans: number
  active: boolean
}
