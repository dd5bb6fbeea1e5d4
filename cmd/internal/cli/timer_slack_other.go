//go:build !linux

package cli

// setTimerSlack does nothing, because timer slack is a Linux feature.
func setTimerSlack() {}
