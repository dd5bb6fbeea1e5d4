package testenv

import (
	"os"
	"testing"
)

const (
	slowEnvVar = "SLOW"
	longEnvVar = "LONG"
)

// Slow reports whether the slow tests should run: SLOW or LONG is set.
func Slow() bool { return os.Getenv(slowEnvVar) != "" || os.Getenv(longEnvVar) != "" }

// SkipUnlessSlow skips a test, with the given reason, unless Slow is true. It is for tests that
// take more than about a third of a second, and that CI runs for every change.
func SkipUnlessSlow(t testing.TB, reason string) {
	t.Helper()
	if !Slow() {
		t.Skip(reason + ": run with SLOW=1")
	}
}

// Long reports whether tests should run their long form: LONG is set and -short is not.
func Long() bool { return os.Getenv(longEnvVar) != "" && !testing.Short() }

// SkipUnlessLong skips a slow test, with the given reason, unless the environment variable LONG is
// set and the -short flag is not. It is for tests that cannot be scaled down.
func SkipUnlessLong(t testing.TB, reason string) {
	t.Helper()
	if !Long() {
		t.Skip(reason + `: run with LONG=1 or ".ci/run long"`)
	}
}

// ChooseSize selects the size of a test, such as its number of seeds or logins. It returns the
// argument long if the environment variable LONG is set, and otherwise the argument short. It
// ignores the -short flag, so that "LONG=1 .ci/run race", which passes that flag, uses the long
// size too.
func ChooseSize[N any](long, short N) N {
	if os.Getenv(longEnvVar) != "" {
		return long
	}
	return short
}

// SkipInRaceRun skips a test that adds no coverage for the race detector. It detects CI's race run
// by the -short flag. LONG=1 runs the test anyway.
func SkipInRaceRun(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() && os.Getenv(longEnvVar) == "" {
		t.Skip("skipped with -short: " + reason)
	}
}
