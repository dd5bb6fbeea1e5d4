//go:build !linux

package cli

func gatherTimers() {}
