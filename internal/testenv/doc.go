// Package testenv describes the environment of tests: how long they may run, where they store
// files, and where they find published third-party journeys.
//
// "go test ./..." runs the short form of each test, for quick feedback on a change. With LONG=1 in
// the environment, which some steps of ".ci/run" set, tests run their long form, and long-only
// tests run too: more crashes, floods, and clusters of real processes.
package testenv
