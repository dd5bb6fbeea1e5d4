package cts

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/testenv"
)

// chain is what the clients know about a token: which put won each sequence number.
type chain struct {
	mu     sync.Mutex
	bodies map[uint64]string // the bodies of acknowledged puts, by sequence number
	latest token.Token       // the acknowledged put with the highest sequence number
}

func (k *chain) won(t *testing.T, now token.Token) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if body, taken := k.bodies[now.Seq]; taken && body != string(now.Body) {
		t.Errorf("sequence number %d was won by both %q and %q", now.Seq, body, string(now.Body))
	}
	k.bodies[now.Seq] = string(now.Body)
	if now.Seq > k.latest.Seq {
		k.latest = now
	}
}

// Under random faults, only one of several puts that replace the same version of a token wins. A winning put is
// never lost, and any member returns it when given its raft index.
func TestTokensUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	const tokens = 3
	for seed := range testenv.ChooseSize[uint64](3, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			underFaults(t, seed, func(t *testing.T, c *cluster, stop <-chan struct{}) func() {
				var chains [tokens]chain
				for i := range chains {
					chains[i].bodies = map[uint64]string{}
				}
				var clients sync.WaitGroup
				for client := range uint64(6) {
					r := rand.New(rand.NewPCG(seed, client)) //nolint:gosec // test randomness
					clients.Go(func() {
						c.repeatOnRandomMember(r, stop, func(m *member, n uint64) {
							i := r.IntN(tokens)
							c.step(t, m, &chains[i], token.ID{byte(i)}, fmt.Sprint(client, ".", n))
						})
					})
				}
				return func() {
					clients.Wait()
					for i := range chains {
						k := &chains[i]
						got, err := c.member("b").Token(t.Context(), token.Journey, token.ID{byte(i)}, k.latest.Index)
						if err != nil || got.Seq < k.latest.Seq || got.Seq == k.latest.Seq && !bytes.Equal(got.Body, k.latest.Body) {
							t.Errorf("token %d is at sequence number %d with body %q, %v; the last acknowledged put was %d %q", i, got.Seq, string(got.Body), err, k.latest.Seq, string(k.latest.Body))
						}
						if len(k.bodies) < 20 {
							t.Errorf("the test did too little work: %d puts won, want at least 20", len(k.bodies))
						}
					}
				}
			})
		})
	}
}

// step reads a token at a member and replaces it.
func (c *cluster) step(t *testing.T, m *member, k *chain, id token.ID, body string) {
	k.mu.Lock()
	known := k.latest
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	was, err := m.Token(ctx, token.Journey, id, known.Index)
	switch {
	case errors.Is(err, token.ErrNotFound) && known.Seq == 0:
	case err == nil && was.Seq >= known.Seq && was.Index >= known.Index:
	case unavailableReason(err) != "":
		return
	default:
		t.Errorf("%s read sequence number %d, %v; want at least the acknowledged %d", m.config.Name, was.Seq, err, known.Seq)
		return
	}
	p := token.Put{Kind: token.Journey, ID: id, Seq: was.Seq, Expires: time.Now().Add(time.Hour), Body: []byte(body)}
	now, won, err := m.PutToken(ctx, p)
	switch {
	case won:
		k.won(t, now)
	case err == nil && now.Seq <= p.Seq:
		t.Errorf("%s rejected sequence number %d although the stored one is %d", m.config.Name, p.Seq+1, now.Seq)
	case err != nil && unavailableReason(err) == "":
		t.Errorf("put: %v", err)
	}
}

// A lagging member never reports an existing token as not found, even if the read specifies no raft index.
func TestLaggingMemberNeverReportsTokenNotFound(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		for n := range uint64(20) {
			time.Sleep(137 * time.Millisecond) // so that some puts find the log idle
			p := sampleTokenPut(n, time.Now())
			if _, _, err := leader.PutToken(t.Context(), p); err != nil {
				t.Fatal(err)
			}
			for _, other := range c.others(name) {
				if _, err := c.member(other).Token(t.Context(), p.Kind, p.ID, 0); err != nil {
					t.Errorf("token %d at %s: %v", n, other, err)
				}
			}
		}
		asked := time.Now()
		if _, err := c.member(c.others(name)[0]).Token(t.Context(), token.Suspended, token.ID{}, 0); !errors.Is(err, token.ErrNotFound) {
			t.Errorf("lookup of an unknown token = %v, want ErrNotFound", err)
		}
		if took := time.Since(asked); took > time.Second {
			t.Errorf("the lookup of an unknown token took %v, want at most 1s", took)
		}
	})
}

// LatestToken returns the last version that any member has acknowledged, whereas Token may return an older one.
func TestTheLatestToken(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		behind := c.member(c.others(name)[0])
		p := sampleTokenPut(1, time.Now())
		older := 0
		for n := range uint64(20) {
			time.Sleep(137 * time.Millisecond)
			p.Seq = n
			if _, _, err := leader.PutToken(t.Context(), p); err != nil {
				t.Fatal(err)
			}
			if was, err := behind.Token(t.Context(), p.Kind, p.ID, 0); err == nil && was.Seq <= n {
				older++
			}
			if now, err := behind.LatestToken(t.Context(), p.Kind, p.ID); err != nil || now.Seq != n+1 {
				t.Errorf("after put %d, LatestToken returned sequence number %d, %v", n+1, now.Seq, err)
			}
		}
		if older == 0 {
			t.Error("the member was never behind, so the test proved nothing")
		}
	})
}
