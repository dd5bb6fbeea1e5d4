// Package e2e contains only tests of the whole system: the import rules between packages, the rules
// for pure packages, and end-to-end tests with real processes.
//
// The processes run the shipped binary on loopback, with ports that the kernel chooses and a data
// directory that outlives the process. The tests check that whatever the API confirmed still holds
// after a restart. The slow ones need SLOW=1 and use reduced sizes. "SLOW=1 go test ./cmd/internal/e2e
// -full -timeout 20m" uses the full sizes of the documented guarantees. The full-disk tests mount a
// separate file system, so they run only as root.
package e2e
