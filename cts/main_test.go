package cts

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"sojourn/internal/testenv"
)

// testFileSize is the size of the ballast and of log segments. Both are preallocated, which at their
// default sizes takes longer than most tests.
const testFileSize = 1 << 20

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		os.Exit(runChild(dir))
	}
	testenv.UseTmpfs()
	testenv.CollectGarbageRarely()
	testenv.UseOneThread()
	goleak.VerifyTestMain(m)
}
