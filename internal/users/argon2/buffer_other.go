//go:build !linux

package argon2

// newBuffer allocates the blocks on the Go heap, so the garbage collector accounts for them and
// frees them.
func newBuffer(blocks int) (*buffer, error) {
	return &buffer{blocks: make([]block, blocks), free: func() {}}, nil
}
