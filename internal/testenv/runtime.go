package testenv

import (
	"runtime"
	"runtime/debug"
)

// CollectGarbageRarely trades memory for about 15% of the CPU time of tests that start many members.
// It affects the whole process, so call it from TestMain.
func CollectGarbageRarely() { debug.SetGCPercent(400) }

// UseOneThread saves about 30% of the CPU time of tests in virtual time, which otherwise wake a
// second thread at every timer. If Slow is true it does nothing, so that CI also runs them with real
// parallelism. Call it from TestMain.
func UseOneThread() {
	if !Slow() {
		runtime.GOMAXPROCS(1)
	}
}
