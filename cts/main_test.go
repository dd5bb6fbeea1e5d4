package cts

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"sojourn/internal/testenv"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		os.Exit(runChild(dir))
	}
	testenv.UseTmpfs()
	goleak.VerifyTestMain(m)
}
