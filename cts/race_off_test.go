//go:build !race

package cts

// manySessions is the number of sessions with which startup time is measured.
const manySessions = 100_000
