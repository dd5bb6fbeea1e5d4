//go:build !linux

package doctor

import (
	"errors"

	"sojourn/cmd/internal/config"
)

func statVolume(string) (free config.Size, networkFS string, err error) {
	return 0, "", errors.New("this check is supported only on Linux")
}
