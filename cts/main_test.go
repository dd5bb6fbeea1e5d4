package cts

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"sojourn/internal/testenv"
)

// testSegmentSize returns the size of log segments. They are preallocated, which at their default size
// takes longer than most tests.
func testSegmentSize() int {
	if testenv.Benchmarking() {
		return 0 // the default
	}
	return 1 << 20
}

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		os.Exit(runChild(dir))
	}
	testenv.UseTmpfs()
	testenv.CollectGarbageRarely()
	testenv.UseOneThread()
	goleak.VerifyTestMain(m)
}
