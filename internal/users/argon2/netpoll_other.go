//go:build !linux

package argon2

// network leaves it to the runtime when it looks at its connections.
type network struct{}

func newNetwork() *network { return &network{} }

func (*network) look() {}

func (*network) close() {}
