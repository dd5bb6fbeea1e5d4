package journey

import (
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// A prompt for a new password names its account only after the user has proven something.
func TestPasswordOwnerNeedsProof(t *testing.T) {
	for name, tc := range map[string]struct {
		login Login
		want  any
	}{
		"only identified":  {Login{Evidence: Evidence{User: "ann"}}, nil},
		"authenticated":    {Login{Evidence: Evidence{User: "ann", Methods: account.Methods{}.With(account.Password, time.Unix(1000, 0))}}, "ann"},
		"verified address": {Login{VerifiedEmail: "ann@example.com"}, "ann"},
	} {
		e := executor{state: State{Login: tc.login, Ending: node.Ending{User: "ann"}}}
		asked := []callback.Callback{callback.NewCreatePassword("Password", nil, nil)}
		once := e.withPasswordOwner(asked)
		if got := once[0].Out(callback.OutputUsername); got != tc.want || asked[0].Out(callback.OutputUsername) != nil {
			t.Errorf("%s: got %v, want %v and an unchanged original", name, got, tc.want)
		}
		if twice := e.withPasswordOwner(once); len(twice[0].Output) != len(once[0].Output) {
			t.Errorf("%s: a repeated prompt has the name twice", name)
		}
	}
}
