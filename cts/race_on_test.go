//go:build race

package cts

// manySessions is the number of sessions with which startup time is measured. It is small because the race detector
// slows their creation.
const manySessions = 5_000
