package testenv

import (
	"flag"
	"runtime"
	"runtime/debug"
	"testing"
)

// CollectGarbageRarely trades memory for about 15% of the CPU time of tests that start many members.
// It affects the whole process, so call it from TestMain.
func CollectGarbageRarely() {
	if !Benchmarking() {
		debug.SetGCPercent(400)
	}
}

// UseOneThread saves about 30% of the CPU time of tests in virtual time, which otherwise wake a
// second thread at every timer. It does nothing with SLOW or -short, so that CI also runs them with
// real parallelism, with and without the race detector. Call it from TestMain.
func UseOneThread() {
	if !Benchmarking() && !Slow() && !testing.Short() {
		runtime.GOMAXPROCS(1)
	}
}

// Benchmarking reports whether the -bench flag is set. Benchmarks must measure the settings of a real
// server, so the savings for tests do not apply to them.
func Benchmarking() bool {
	flag.Parse()
	return flag.Lookup("test.bench").Value.String() != ""
}
