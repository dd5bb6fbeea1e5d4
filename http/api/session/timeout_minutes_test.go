package session

import (
	"math"
	"testing"
	"time"

	"sojourn/internal/realm"
)

func TestLimitMinutes(t *testing.T) {
	for d, want := range map[time.Duration]int64{
		0: noLimit, 1: 1, time.Minute: 1, time.Minute + 1: 2, realm.Forever - time.Minute: int64(realm.Forever/time.Minute) - 1,
		realm.Forever: noLimit, math.MaxInt64 / time.Minute * time.Minute: noLimit, math.MaxInt64: noLimit,
	} {
		if got := limitMinutes(d); got != want {
			t.Errorf("limitMinutes(%s) = %d, want %d", d, got, want)
		}
	}
}
