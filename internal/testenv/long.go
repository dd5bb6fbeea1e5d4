package testenv

import (
	"os"
	"testing"
)

const longEnvVar = "LONG"

// Long reports whether tests should run their long form: LONG is set and -short is not.
func Long() bool { return os.Getenv(longEnvVar) != "" && !testing.Short() }

// SkipUnlessLong skips a test that has no short form, with the given reason, unless Long reports
// true.
func SkipUnlessLong(t testing.TB, reason string) {
	t.Helper()
	if !Long() {
		t.Skip(reason + `: run with LONG=1 or ".ci/run long"`)
	}
}

// ChooseSize returns long if LONG is set and short otherwise, for test sizes such as the number of
// seeds or logins. It ignores -short, so that "LONG=1 .ci/run race", which passes -short, uses the
// long size too.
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
