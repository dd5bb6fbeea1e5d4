package actors

import (
	"errors"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Answers that come with the first request are those of the first page alone, and must
// be; what comes after is asked, or filled in as for any start.
func TestAnswersOfAStart(t *testing.T) { overStores(t, testAnswersOfAStart) }

func testAnswersOfAStart(t *testing.T, in where) {
	t.Helper()
	m := in.member(t, time.Now)
	name := callback.Answer{Type: callback.Name, Values: []any{"demo"}}
	password := func(text string) callback.Answer {
		return callback.Answer{Type: callback.Password, Values: []any{text}}
	}
	start := func(tree string, edit func(*journey.StartRequest), answers ...callback.Answer) (journey.Reply, error) {
		r := journey.StartRequest{Realm: realm.Root, Tree: tree, Answers: answers}
		if edit != nil {
			edit(&r)
		}
		return m.Start(t.Context(), r)
	}
	if reply, err := start("Login", nil, name, password("secret")); err != nil || reply.Done == nil || !reply.Done.Success {
		t.Errorf("name and password: %+v %v", reply, err)
	}
	if reply, err := start("Login", nil, name, password("wrong")); err != nil || reply.Done == nil || reply.Done.Success {
		t.Errorf("a wrong password: %+v %v", reply, err)
	}
	if reply, err := start("Login", nil, name); !errors.Is(err, callback.ErrCount) {
		t.Errorf("fewer answers than the page has: %+v %v", reply, err)
	}
	if reply, err := start("Steps", nil, password("secret")); !errors.Is(err, callback.ErrType) {
		t.Errorf("another answer than is asked for: %+v %v", reply, err)
	}
	reply, err := start("Steps", nil, name)
	if err != nil || reply.Ask == nil || reply.Ask.Callbacks[0].Type != callback.Password {
		t.Fatalf("the first of several pages: %+v %v", reply, err)
	}
	if reply, err = m.answer(t, reply.Ref, "secret"); err != nil || reply.Ask == nil {
		t.Errorf("the second, as asked: %+v %v", reply, err)
	}
	secret := identity.Secret("secret")
	reply, err = start("Steps", func(r *journey.StartRequest) { r.Password = &secret }, name)
	if err != nil || reply.Ask == nil || reply.Ask.Callbacks[0].Type == callback.Password {
		t.Errorf("the second, from a header: %+v %v", reply, err)
	}
}
