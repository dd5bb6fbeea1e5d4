package doctor

import (
	"errors"
	"math"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"sojourn/cmd/internal/config"
)

// leastMemory is what a member and a few password hashes at a time need.
const leastMemory config.Size = 128 << 20

// Memory compares the limit that the environment (GOMEMLIMIT) sets to this process,
// math.MaxInt64 for none, with that of the container.
func Memory(set int64, container memlimit.Provider) Finding {
	const check = "memory"
	most, err := container()
	if errors.Is(err, memlimit.ErrNoLimit) {
		return well(check, "no container memory limit is set")
	}
	if err != nil {
		return well(check, "cannot determine the container memory limit: %v", err)
	}
	size := config.Size(min(most, math.MaxInt64)) //nolint:gosec // it fits
	switch {
	case size < leastMemory:
		return well(check, "the container memory limit is %s", size).but(Warning, "raise the limit to "+leastMemory.String()+" or more")
	case set != math.MaxInt64 && config.Size(set) >= size:
		return well(check, "GOMEMLIMIT is %s, but the container memory limit is %s", config.Size(set), size).
			but(Fault, "unset GOMEMLIMIT, or the kernel may kill the process before it frees memory")
	}
	return well(check, "the container memory limit is %s", size)
}
