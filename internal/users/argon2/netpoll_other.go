//go:build !linux

package argon2

// netPoller does nothing on systems other than Linux, where network polling is left to the Go
// runtime.
type netPoller struct{}

func newNetPoller() *netPoller { return &netPoller{} }

func (*netPoller) poll() {}

func (*netPoller) close() {}
