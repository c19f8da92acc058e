# All linters are on. Each one that is off, and each exclusion, says why. What a
# linter cannot see (the whole import table, links, figures) is checked by
# tools/internal/lint, which also owns the limits on sizes.
version: "2"

run:
  timeout: 60m

linters:
  default: all
  disable:
    # About libraries that this project does not use.
    - arangolint
    - clickhouselint
    - ginkgolinter
    - promlinter
    - rowserrcheck
    - spancheck
    - sqlclosecheck
    - testifylint
    - unqueryvet
    - zerologlint
    # Deprecated in favour of another one in this list.
    - exhaustruct
    - gomodguard
    - wsl
    # Superseded by another rule of ours.
    - gomodguard_v2 # depguard and docs/RATIONALE.md decide about modules
    - goheader # LICENSE covers the tree; files carry no header
    # Sizes and complexity: tools/internal/lint counts lines of functions and files, with its
    # own list of exceptions; a second score of the same thing only invites tricks.
    - cyclop
    - funlen
    - gocognit
    - gocyclo
    - lll
    - maintidx
    - nestif
    # Taste that the standard library does not share, or that code review decides.
    - contextcheck # closing and cleaning up must outlive the request's context
    - embeddedstructfieldcheck # blank lines follow paragraphs of thought
    - err113 # errorlint finds comparisons; sentinels join at the package's boundary
    - dupl # finds tables and tests that are alike on purpose
    - funcorder # files read top-down by topic, not by kind of method
    - goconst # a word that two tests use is not a constant
    - inamedparam # a type such as context.Context names itself
    - ireturn # engines and stores are interfaces on purpose
    - mnd # numbers of arithmetic and formats stand beside their explanation
    - nlreturn # blank lines follow paragraphs of thought
    - noinlineerr # `if err := f(); err != nil` keeps the error in its scope
    - nonamedreturns # two results of one type read better with names
    - paralleltest # two cores: the tests that gain from it do it
    - perfsprint # one way to print is worth more than nanoseconds in messages
    - prealloc # appends of unknown length are simplest without
    - recvcheck # a small value may still have one method that fills it
    - testpackage # internal tests are needed where the invariant is internal
    - wastedassign # ineffassign and staticcheck find the same, in less time
    - varnamelen # the length of a name follows its scope, as in the literature
    - wrapcheck # context is added once, where the caller knows what was tried
    - wsl_v5 # blank lines follow paragraphs of thought
    - godox # tools/internal/lint bans the marks of unfinished work in every kind of file
    - tagliatelle # names in JSON are part of published formats
  settings:
    depguard:
      rules:
        # The whole table is in tools/internal/lint/imports_table.go; these rules say its
        # "only here" lines early, in the editor.
        lattigo:
          files: ["!**/fhe/lattigo/**"]
          deny:
            - pkg: github.com/tuneinsight/lattigo
              desc: only fhe/lattigo knows the FHE library
        wazero:
          files: ["!**/host/runtime/**", "!**/internal/{bench,hostile/compare,simulate}/**", "!$test"]
          deny:
            - pkg: github.com/tetratelabs/wazero
              desc: only host/runtime knows the Wasm runtime; the benchmarks race it
        raft:
          files: ["!**/raftstore/*.go", "!**/internal/{hostile/*_test.go,bench/baseline/*.go}"]
          deny:
            - pkg: github.com/hashicorp/raft
              desc: only raftstore knows raft
            - pkg: go.etcd.io/bbolt
              desc: only raftstore knows bbolt
        programs:
          files: ["!**/cmd/**"]
          deny:
            - pkg: github.com/spf13/cobra
              desc: only programs have command lines
        everywhere:
          deny:
            - pkg: math/rand$
              desc: math/rand/v2 in tests, crypto/rand elsewhere
            - pkg: github.com/pkg/errors
              desc: the standard library wraps errors
            - pkg: golang.org/x/exp
              desc: not stable; the standard library has what we need
    errcheck:
      check-type-assertions: true
    exhaustive:
      default-signifies-exhaustive: true
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^(fmt\.Print(|f|ln)|print|println)$
          msg: a library prints nothing
        - pattern: ^log\.(Print|Fatal|Panic|Output|Default|Set).*$
          pkg: ^log$
          msg: structured logs go through the *slog.Logger that the caller hands in
        - pattern: ^panic$
          msg: return an error
        - pattern: ^os\.Exit$
          msg: only main ends the process
    gosec:
      excludes:
        # errcheck does this one, with fewer false alarms.
        - G104
        # Conversions between integer types are the daily bread of modular arithmetic;
        # bounds are checked where values enter.
        - G115
        # Paths come from the operator's own command line and configuration.
        - G304
    gomoddirectives:
      # Tests that need large dependencies are modules of their own in this tree.
      replace-local: true
    govet:
      enable-all: true
      disable:
        # Field order follows the reader, not the padding.
        - fieldalignment
        # Scopes are short; shadowed errors are found by ineffassign and wastedassign.
        - shadow
    modernize:
      disable:
        # Short loops in tests, and loops whose index is used for more than the element.
        - stringsbuilder
        - slicesbackward
        - fmtappendf
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: error-return
        - name: error-strings
        - name: exported
        - name: import-shadowing
          disabled: true # short names such as key and path are the best names locally
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unused-parameter
        - name: var-declaration
    staticcheck:
      checks: ["all"]
    thelper:
      # Not every function that takes a test is a helper whose lines are of no interest.
      test:
        begin: false
      benchmark:
        begin: false
      tb:
        begin: false
        name: false # helpers of tests and fuzz targets alike call it t
  exclusions:
    generated: strict
    rules:
      # Tests: a failing setup may stop hard, errors are made on the spot, tables and
      # helpers may be global, and nothing secret is at stake.
      - path: _test\.go$
        linters:
          - containedctx
          - errcheck
          - forbidigo
          - forcetypeassert
          - gochecknoglobals
          - gosec
          - noctx
          - unparam
      # Modules are spelled as bytes there.
      - path: ^host/admit/.*_test\.go$
        linters:
          - dupword
      # Programs print and exit.
      - path: ^(cmd|internal/(abigen|apilist/write|bench|demo|hostile/(compare|table)|release|simulate|upgrade|webui/browser/askwasm)|library/train|plugins/[a-z-]+/train)/
        linters:
          - forbidigo
        text: (a library prints nothing|only main ends the process)
      # A message to a terminal that is gone has no remedy.
      - path: ^cmd/
        linters:
          - errcheck
        text: fmt\.Fprint
      # Tools of developers and authors call go and git with arguments of their own, and
      # read and write source files, which everyone may read.
      - path: ^(internal/(abigen|apilist|bench|compileonce|demo|goldentest|hostile|kit|learn|release|simulate|tidy|upgrade)|sdk-wasm/braintest)/
        linters:
          - gosec
        text: G(204|301|306|703)
      # Calling the driver of a GPU and sharing memory with another process is what these are for.
      - path: ^fhe/cuda/(driver/|memory_linux)
        linters:
          - gosec
        text: G103
      # It builds what tests run, with arguments of its own.
      - path: ^fhe/cuda/stubtest/
        linters:
          - gosec
        text: G(204|301)
      # Contexts of a simulation end together, in a loop that the linter does not follow.
      - path: ^test/simulate/guest/run\.go$
        linters:
          - gosec
        text: G118
      # Kernels cannot fail on data; see the exceptions of tools/internal/lint.
      - path: ^(fhe/native/kernel/prime|internal/cores/pool)\.go$
        linters:
          - forbidigo
        text: panic
      # A Wasm reactor has no main that runs: its init is where it starts.
      - path: ^(plugins|sdk-wasm/go/example|internal/recipe/guest)/.*\.go$
        linters:
          - gochecknoinits
      # Errno is what every system interface calls its closed list of codes.
      - path: ^abi/errno\.go$
        linters:
          - errname

formatters:
  enable:
    - gci
    - gofumpt
  settings:
    gci:
      sections:
        - standard
        - default
        - prefix(github.com/cerberus-host/cerberus)
    gofumpt:
      extra-rules: false
      module-path: github.com/cerberus-host/cerberus
  exclusions:
    generated: strict
