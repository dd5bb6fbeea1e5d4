//go:build !linux

package doctor

import (
	"errors"

	"sojourn/cmd/internal/config"
)

func volume(string) (free config.Size, network string, err error) {
	return 0, "", errors.New("this check is supported only on Linux")
}
