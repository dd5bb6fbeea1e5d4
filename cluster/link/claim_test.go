package link

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
)

func TestClaimRoundTrip(t *testing.T) {
	want := claim{store: "s", lock: "l", age: time.Second}
	encoded := want.appendTo(nil)
	if string(encoded) != "\x01s\x01l\x00\x00\x00\x00\x3b\x9a\xca\x00" || decodeClaim(encoded) != want {
		t.Errorf("encoded as %x and decoded as %+v", encoded, decodeClaim(encoded))
	}
	for n := range len(encoded) {
		if got := decodeClaim(encoded[:n]); got != (claim{}) {
			t.Errorf("the first %d bytes decode as %+v", n, got)
		}
	}
}

func TestSecondProcessForADirectory(t *testing.T) {
	for name, tc := range map[string]struct {
		lock                string
		silent, secondIsOld bool // whether the first process has stopped responding, and whether it is the younger one
		want                Refusal
	}{
		"copy":                     {lock: "other", want: RefusedCopy},
		"replaced process returns": {lock: "other", secondIsOld: true, want: RefusedReplaced},
		"restart at a new address": {lock: "first", silent: true},
		"move to another machine":  {lock: "other", silent: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := simnet.New(1, simnet.Options{Latency: time.Millisecond})
				peer := startSimulated(t, n, "peer", 1)
				first := startSimulated(t, n, "first", 1)
				second := startSimulated(t, n, "second", 1)
				peer.Listen(Raft)
				var notified atomic.Bool
				use := func(m *member, store, lock string) {
					m.ClaimDirectory(Directory{
						Store: store,
						Lock:  lock,
						FindHolder: func(store, _ string) (Member, bool) {
							return Member{ID: "first", Addr: first.Addr().String()}, store == "shared"
						},
						OnDuplicate: func(string, string) {},
						OnRefused:   func(*RefusedError) { notified.Store(true) },
					})
					time.Sleep(time.Second)
				}
				use(peer, "own", "peer")
				use(first, "shared", "first")
				use(second, "shared", tc.lock)
				if tc.secondIsOld {
					use(first, "shared", "first")
				}
				target := Member{ID: "peer", Addr: peer.Addr().String()}
				if _, err := first.Dial(t.Context(), target); err != nil {
					t.Fatal(err)
				}
				if tc.silent {
					n.Cut("first", "peer")
				}
				_, err := second.Dial(t.Context(), target)
				if tc.silent && tc.lock != "first" { // the probe outlasts the first handshake
					time.Sleep(connectTimeout)
					_, err = second.Dial(t.Context(), target)
				}
				var got Refusal
				if refused, ok := errors.AsType[*RefusedError](err); ok {
					got = refused.Reason
				} else if err != nil {
					t.Fatal(err)
				}
				if got != tc.want || notified.Load() != (got == RefusedCopy) {
					t.Errorf("got %v and notified %t, want %v", err, notified.Load(), tc.want)
				}
				second.Listen(Raft)
				if _, err := peer.Dial(t.Context(), Member{ID: "second", Addr: second.Addr().String()}); (err == nil) != (tc.want == 0) {
					t.Errorf("connect to the second process: %v", err)
				}
			})
		})
	}
}
