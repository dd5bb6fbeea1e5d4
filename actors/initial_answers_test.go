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

// Answers in the first request apply only to the first page, and must match its callbacks. Later pages are shown
// or filled in from headers, as in any other login.
func TestInitialAnswersApplyOnlyToFirstPage(t *testing.T) { forEachStore(t, testAnswersOfAStart) }

func testAnswersOfAStart(t *testing.T, in storeCase) {
	t.Helper()
	m := in.newMember(t, time.Now)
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
		t.Errorf("too few answers: got %+v, %v; want ErrCount", reply, err)
	}
	if reply, err := start("Steps", nil, password("secret")); !errors.Is(err, callback.ErrType) {
		t.Errorf("an answer of the wrong type: got %+v, %v; want ErrType", reply, err)
	}
	reply, err := start("Steps", nil, name)
	if err != nil || reply.Ask == nil || reply.Ask.Callbacks[0].Type != callback.Password {
		t.Fatalf("the first of several pages: %+v %v", reply, err)
	}
	if reply, err = m.answer(t, reply.Ref, "secret"); err != nil || reply.Ask == nil {
		t.Errorf("submitting the second page: got %+v, %v; want the next prompt", reply, err)
	}
	secret := identity.Secret("secret")
	reply, err = start("Steps", func(r *journey.StartRequest) { r.Password = &secret }, name)
	if err != nil || reply.Ask == nil || reply.Ask.Callbacks[0].Type == callback.Password {
		t.Errorf("with the password in a header: got %+v, %v; want the page after the password", reply, err)
	}
}
