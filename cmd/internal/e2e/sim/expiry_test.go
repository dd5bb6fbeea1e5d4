package sim

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// waiting holds a login in progress and a session, for one combination of login store and session store.
type waiting struct {
	name    string
	step    wire.Step
	session wire.TokenID
}

// TestLoginsAndSessionsExpireInEveryStore checks that logins and sessions expire on time at every member, whichever store holds them. An
// expired login returns error code 110, on which clients start a new login.
func TestLoginsAndSessionsExpireInEveryStore(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	withThreeMembers(t, func(t *testing.T, _ *cluster, g *loginDriver) {
		must(t, g.clients[0].PutSettings(t.Context(), "/", "session", []byte(`{"dynamic":{"maxSessionTime":2,"maxIdleTime":2}}`)))

		var all []waiting
		for _, journeys := range []string{"In-Memory", "CTS", "JWT"} {
			for _, held := range []bool{false, true} {
				must(t, g.clients[1].PutSettings(t.Context(), "/", "authentication", fmt.Appendf(nil,
					`{"trees":{"authenticationSessionsStateManagement":%q,"authenticationSessionsMaxDuration":3},"general":{"statelessSessionsEnabled":%t}}`,
					journeys, held)))
				all = append(all, g.begin(t, fmt.Sprintf("%s, held: %t", journeys, held)))
			}
		}
		for _, w := range all {
			g.checkValidity(t, w.session, true)
		}
		time.Sleep(2*time.Minute + time.Second)
		for i, w := range all { // the sessions have expired, but the logins have not
			g.checkValidity(t, w.session, false)
			if reply, err := g.clients[i%3].Next(t.Context(), "/", w.step); err != nil || reply.Success == nil {
				t.Errorf("%s: a login that has not expired returned %+v, %v; want success", w.name, reply, err)
			}
		}
		late := g.begin(t, "late")
		time.Sleep(3*time.Minute + 2*time.Second)
		for i, w := range append(all, late) {
			for _, at := range g.clients {
				reply, err := at.Next(t.Context(), "/", w.step)
				var said *client.Error
				if !errors.As(err, &said) || !slices.Contains(said.Detail, callback.Entry{Name: "errorCode", Value: "110"}) {
					t.Errorf("%s (%d): an expired login returned %+v, %v; want error 110", w.name, i, reply, err)
				}
			}
		}
	})
}

// begin creates a session, and advances another login to its second page, which it fills in but does not submit.
func (d *loginDriver) begin(t *testing.T, name string) waiting {
	t.Helper()
	reply, err := d.clients[0].Start(t.Context(), client.Journey{Username: d.demo.User, Password: wire.Password(d.demo.Password)})
	if err != nil || reply.Success == nil {
		t.Fatalf("%s: the login returned %+v, %v; want success", name, reply, err)
	}
	w := waiting{name: name, session: reply.Success.TokenID}
	reply, err = d.clients[1].Start(t.Context(), client.Journey{Tree: "Choice"})
	must(t, err)
	must(t, client.Credentials(d.demo.User, wire.Password(d.demo.Password))(reply.Step))
	reply, err = d.clients[2].Next(t.Context(), "/", *reply.Step)
	if err != nil || reply.Step == nil {
		t.Fatalf("%s: submitting the first page returned %+v, %v; want a second page", name, reply, err)
	}
	w.step = *reply.Step
	w.step.Callbacks[0].Input[0].Value = 0
	return w
}
