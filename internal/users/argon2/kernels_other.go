//go:build !amd64

package argon2

func kernels() []*kernel { return nil }
