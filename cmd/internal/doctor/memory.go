package doctor

import (
	"errors"
	"math"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"sojourn/cmd/internal/config"
)

// minMemory is the memory that a member needs to run and to hash a few passwords concurrently.
const minMemory config.Size = 128 << 20

// CheckMemoryLimit checks that the container's memory limit is large enough and is above
// GOMEMLIMIT. goMemLimit is math.MaxInt64 if GOMEMLIMIT is not set.
func CheckMemoryLimit(goMemLimit int64, containerLimit memlimit.Provider) Finding {
	const check = "memory"
	limit, err := containerLimit()
	if errors.Is(err, memlimit.ErrNoLimit) {
		return newFinding(check, "no container memory limit is set")
	}
	if err != nil {
		return newFinding(check, "cannot determine the container memory limit: %v", err)
	}
	size := config.Size(min(limit, math.MaxInt64)) //nolint:gosec // the value is capped at MaxInt64
	switch {
	case size < minMemory:
		return newFinding(check, "the container memory limit is %s", size).withRemedy(Warning, "raise the limit to "+minMemory.String()+" or more")
	case goMemLimit != math.MaxInt64 && config.Size(goMemLimit) >= size:
		return newFinding(check, "GOMEMLIMIT is %s, but the container memory limit is %s", config.Size(goMemLimit), size).
			withRemedy(Failure, "unset GOMEMLIMIT, or the kernel may kill the process before it frees memory")
	}
	return newFinding(check, "the container memory limit is %s", size)
}
