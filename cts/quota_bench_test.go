package cts

import (
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// BenchmarkCreateWithin measures logins of 64 clients without a quota, below the quota, and at the quota, where
// each login evicts a session.
func BenchmarkCreateWithin(b *testing.B) {
	for name, limit := range map[string]int{"no quota": 0, "room": 1 << 20, "full": 1} {
		b.Run(name, func(b *testing.B) {
			s := openStore(b, testConfig(b, b.TempDir()))
			var n atomic.Uint64
			now := time.Now()
			b.SetParallelism(32)
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					c := session.CreateRequest{Session: sampleSession(n.Add(1), now), Quota: realm.Quota{Limit: limit}}
					if _, err := s.Create(b.Context(), c); err != nil {
						b.Error(err)
						return
					}
				}
			})
		})
	}
}
