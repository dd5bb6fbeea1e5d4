// Package testenv describes the environment of tests: how long they may run, where they store
// files, and where they find outside programs and published third-party journeys.
//
// "go test ./..." needs only Go, and gives quick feedback on a change. SLOW=1 in the environment
// adds the tests that take longer. LONG=1 implies it, and adds the long form of tests: more
// crashes, floods, and clusters of real processes.
package testenv
