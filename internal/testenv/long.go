package testenv

import (
	"os"
	"testing"
)

const longVariable = "LONG"

// Long reports whether long forms are wanted.
func Long() bool { return os.Getenv(longVariable) != "" && !testing.Short() }

// OnlyLong is for a test that has no short form, and says why.
func OnlyLong(t testing.TB, why string) {
	t.Helper()
	if !Long() {
		t.Skip(why + `: run with LONG=1 or ".ci/run long"`)
	}
}

// Size is how often a test does the same: seeds, logins. It heeds LONG alone: with it
// "LONG=1 .ci/run race", which adds -short, does as much.
func Size[N any](asked, otherwise N) N {
	if os.Getenv(longVariable) != "" {
		return asked
	}
	return otherwise
}

// Unraced is for a test that has nothing new for the race detector, and says why.
// "-short", with which the gate runs that, leaves it out; LONG=1 brings it back.
func Unraced(t testing.TB, why string) {
	t.Helper()
	if testing.Short() && os.Getenv(longVariable) == "" {
		t.Skip("skipped with -short: " + why)
	}
}
