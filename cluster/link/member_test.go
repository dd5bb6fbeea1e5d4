package link

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
)

// A new process at an address never receives calls for its predecessor. Calls for the new process reach it
// immediately, even if the predecessor's crash has left a half-open connection.
func TestCallsReachOnlyTheAddressedProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := simnet.New(1, simnet.Options{Latency: latency})
		a, before := startSimulated(t, n, "a", 1), startSimulated(t, n, "b", 1)
		before.Handle(1, echo)
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * freshConnAge)
		n.Cut("a", "b") // so that a does not notice the crash
		n.Host("b").Crash()
		after := startSimulatedAs(t, n, "b", "b2", 1)
		asked := 0
		after.Handle(1, func(context.Context, string, []byte) ([]byte, error) { asked++; return nil, nil })
		streams := after.Listen(Raft)

		n.Heal()
		successor := Member{"b2", address}
		began := time.Now()
		if _, err := a.Call(t.Context(), successor, 1, nil); err != nil || asked != 1 {
			t.Errorf("call to the successor: error %v, its handler ran %d times; want no error and 1", err, asked)
		}
		if took := time.Since(began); took > 20*latency {
			t.Errorf("the successor was reached after %v, want at most 10 round trips", took)
		}
		for _, wait := range []time.Duration{0, 2 * freshConnAge} { // over the existing connection, and then over a new one
			time.Sleep(wait)
			_, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil)
			if wantDown(t, err); !errors.Is(err, ErrWrongMember) || asked != 1 {
				t.Errorf("call to the old process: error %v, the successor's handler ran %d times; want ErrWrongMember and 1", err, asked)
			}
		}
		_, err := a.Dial(t.Context(), simulatedPeer("b"))
		if wantDown(t, err); !errors.Is(err, ErrWrongMember) {
			t.Errorf("stream to the old process: got %v, want ErrWrongMember", err)
		}
		if _, err := a.Dial(t.Context(), successor); err != nil {
			t.Errorf("a stream to the successor: %v", err)
		}
		if _, err := streams.Accept(); err != nil {
			t.Error(err)
		}
		_, err = a.Call(t.Context(), Member{Addr: address}, 1, nil)
		wantDown(t, err) // a call without a member ID matches no process
	})
}
