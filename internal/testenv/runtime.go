package testenv

import (
	"flag"
	"runtime"
	"runtime/debug"
	"testing"
)

// CollectGarbageRarely trades memory for about 15% of the CPU time of tests that start many members.
// It affects the whole process, so call it from TestMain.
func CollectGarbageRarely() { debug.SetGCPercent(400) }

// UseOneThread saves about 30% of the CPU time of tests in virtual time, which otherwise wake a
// second thread at every timer. It does nothing with SLOW or -short, so that CI also runs them with
// real parallelism, with and without the race detector. Call it from TestMain.
func UseOneThread() {
	flag.Parse()
	if !Slow() && !testing.Short() {
		runtime.GOMAXPROCS(1)
	}
}
