package actors

import (
	"context"
	"runtime"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/internal/testenv"
)

// BenchmarkLogin measures a complete login of two requests, with in-memory stores.
func BenchmarkLogin(b *testing.B) {
	m := newMember(b, time.Now)
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			first := m.start(b, "Login")
			if reply, err := m.answer(b, first.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
				b.Fatal(reply, err)
			}
		}
	})
}

// BenchmarkStart measures the start of a login, which stores nothing.
func BenchmarkStart(b *testing.B) {
	m := newMember(b, time.Now)
	b.ReportAllocs()
	for b.Loop() {
		m.start(b, "Login")
	}
}

// BenchmarkWaitingStep measures a step that ends in another prompt: the login is activated and advanced, and its
// record is replaced.
func BenchmarkWaitingStep(b *testing.B) { benchmarkStep(b, memoryLoginStore()) }

// BenchmarkCarriedStep is BenchmarkWaitingStep for a client-side login. BenchmarkCarried in http/api/login
// measures the encryption and decryption of its state.
func BenchmarkCarriedStep(b *testing.B) { benchmarkStep(b, clientLoginStore()) }

func benchmarkStep(b *testing.B, in storeCase) {
	b.Helper()
	m := in.newMember(b, time.Now)
	b.ReportAllocs()
	for b.Loop() {
		first := m.start(b, "Steps")
		if _, err := m.answer(b, first.Ref, "demo"); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkLoginFromAnotherMember is BenchmarkLogin with the second request sent to a member that must forward it
// to the login's owner, over a network without latency.
func BenchmarkLoginFromAnotherMember(b *testing.B) {
	c := newCluster(b, 3)
	for i := range c.members {
		c.members[i].config.Transport = directPeers{c.net}
	}
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			first := c.members[0].start(b, "Login")
			if reply, err := c.members[1].answer(b, first.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
				b.Fatal(reply, err)
			}
		}
	})
}

// directPeers calls other members on the caller's goroutine.
type directPeers struct{ net *testNet }

func (p directPeers) IsUndelivered(error) bool { return false }

func (directPeers) Allowance(placement.Member) time.Duration { return 0 }

func (directPeers) Silent(placement.Member) bool { return false }

func (p directPeers) Send(_ time.Time, m placement.Member, body []byte, then func([]byte, error)) {
	then(p.Call(context.Background(), m, body))
}

func (p directPeers) Call(ctx context.Context, m placement.Member, body []byte) ([]byte, error) {
	return p.net.members[m.ID].Serve(ctx, "another", body)
}

// TestMemoryOfWaitingJourneys limits the heap size of a login in progress. The e2e tests measure the memory of a
// whole process.
func TestMemoryOfWaitingJourneys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "holds thousands of logins")
	const journeys, limit = 20_000, 4096
	m := newMember(t, time.Now)
	before := heap()
	for range journeys {
		first := m.start(t, "Steps")
		second, err := m.answer(t, first.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := m.answer(t, second.Ref, "secret"); err != nil {
			t.Fatal(err)
		}
	}
	if each := (heap() - before) / journeys; each > limit {
		t.Errorf("a waiting journey costs %d bytes, more than %d", each, limit)
	} else {
		t.Logf("a waiting journey costs %d bytes", each)
	}
	if got := m.Metrics().Waiting; got != journeys {
		t.Fatalf("%d journeys wait, want %d", got, journeys)
	}
}

func heap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
