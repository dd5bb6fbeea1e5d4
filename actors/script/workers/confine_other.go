//go:build !linux || !(amd64 || arm64)

package workers

import "errors"

func confine() error { return errors.New("the sandbox needs Linux on amd64 or arm64") }
