//go:build !linux

package argon2

// newPiece is memory of Go's heap, which counts and collects it.
func newPiece(blocks int) (*piece, error) {
	return &piece{blocks: make([]block, blocks), free: func() {}}, nil
}
