package textfile

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

// ParseDuration parses a duration in Go's syntax with two more units: d (24 hours) and
// w (7 days). Every flag, configuration key and environment variable uses it.
func ParseDuration(s string) (time.Duration, error) {
	compact := strings.Join(strings.Fields(s), "")
	parts := regexp.MustCompile(`^([-+]?)(?:([0-9.]+)w)?(?:([0-9.]+)d)?([0-9.].*)?$`).FindStringSubmatch(compact)
	invalid := fmt.Errorf("%q is not a duration: use a number with a unit, such as 30s, 5m, 12h or 30d", s)
	if parts == nil || compact == parts[1] {
		return 0, invalid
	}
	var total time.Duration
	if rest := parts[4]; rest != "" {
		var err error
		if total, err = time.ParseDuration(rest); err != nil {
			if _, err := strconv.ParseUint(compact, 10, 64); err == nil {
				return 0, fmt.Errorf("%q has no unit: write %[2]ss for seconds, %[2]sm for minutes, %[2]sh for hours or %[2]sd for days", s, compact)
			}
			return 0, invalid
		}
	}
	for i, unit := range []time.Duration{7 * day, day} {
		if parts[2+i] == "" {
			continue
		}
		count, err := strconv.ParseFloat(parts[2+i], 64)
		if err != nil {
			return 0, invalid
		}
		length := math.Round(count * float64(unit))
		if length >= float64(math.MaxInt64-total) {
			return 0, fmt.Errorf("%q is too long: the maximum duration is 292 years", s)
		}
		total += time.Duration(length)
	}
	if parts[1] == "-" {
		return -total, nil
	}
	return total, nil
}
