# golangci-lint v2; .ci/run pins the version.
version: "2"

run:
  timeout: 10m
  modules-download-mode: readonly

linters:
  default: none
  enable:
    - bodyclose
    - contextcheck
    - errcheck
    - errname
    - errorlint
    - exhaustive
    - gochecknoglobals
    - gochecknoinits
    - gochecksumtype
    - gosec
    - govet
    - ineffassign
    - misspell
    - modernize
    - noctx
    - nolintlint
    - revive
    - sloglint
    - staticcheck
    - thelper
    - unparam
    - unused
    - usetesting
  settings:
    errcheck:
      exclude-functions:
        # These are documented to never return an error.
        - (hash.Hash).Write
        - (*hash/maphash.Hash).WriteString
        # If console output fails, there is nowhere to report the error.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    exhaustive:
      default-signifies-exhaustive: true
    gosec:
      excludes:
        - G101 # identifiers that contain "token" or "secret" are normal in an identity provider
        - G117 # the ready line of --dev intentionally contains the demo user's password
        - G104 # duplicates errcheck, but without the exclusions above
        - G304 # paths come from the operator
    nolintlint:
      require-explanation: true
      require-specific: true
      # Linters that skip test files would make the nolint directives there appear unused.
      allow-unused: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: early-return
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: increment-decrement
        - name: package-comments
        - name: package-directory-mismatch
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unreachable-code
        - name: unused-parameter
        - name: var-declaration
    sloglint:
      no-global: all
      static-msg: true
      key-naming-case: camel
    thelper:
      # Do not require t.Helper() in helpers that only call other helpers.
      test: {begin: false}
      tb: {begin: false, name: false}
      benchmark: {begin: false}
      fuzz: {begin: false}
    usetesting:
      context-background: true
      context-todo: true
  exclusions:
    rules:
      # Commands get their context from cobra inside RunE. Constructors and shutdown code
      # have no request context to pass on.
      - path: cmd/internal/(cli|daemon)/
        linters: [contextcheck]
      # Callback types are an open set, and most switches handle only some of them.
      - linters: [exhaustive]
        text: callback\.
      # In tests, helpers close response bodies, tables and fixed keys are global variables,
      # and test doubles have unused parameters.
      - path: _test\.go
        linters: [bodyclose, contextcheck, errcheck, gochecknoglobals, gosec, noctx, unparam]
      - path: _test\.go
        linters: [revive]
        text: unused-parameter

formatters:
  enable:
    - gofumpt
    - gci
  settings:
    gofumpt:
      extra-rules: false
      module-path: sojourn
    gci:
      sections: [standard, default, prefix(sojourn)]
      custom-order: true

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
