package effect

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"sojourn/actors/script"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// onlyAnn is a read-only repository with one user, ann.
type onlyAnn struct{ identity.Repository }

func (onlyAnn) Lookup(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	if name != "ann" {
		return identity.Identity{}, identity.ErrNotFound
	}
	return identity.Identity{Name: name, Attributes: map[string][]string{"mail": {"ann@example.com"}}}, nil
}

// signedIn returns the properties of ann's session.
func signedIn(context.Context) (map[string]string, error) {
	return map[string]string{"level": "2"}, nil
}

func TestClaims(t *testing.T) {
	store, s := &fakeTokenStore{down: true}, &fakeHTTPServer{}
	c := ClaimsRunner{Scripts: newScriptRunner(t, store, s, time.Now()).config.Scripts, Users: onlyAnn{}, Suffix: "dc=example"}
	claims := func(text string) (string, bool, error) {
		c.Program = func(_ context.Context, _ realm.Name, id string) (*script.Program, error) {
			if id != "1" {
				return nil, nil
			}
			return &script.Program{Name: "S", Text: text, Next: true}, nil
		}
		got, known, err := c.Claims(t.Context(), "/", "1", script.ClaimsInput{User: "ann"}, signedIn)
		raw, _ := json.Marshal(got)
		return string(raw), known, err
	}
	// The store rejects all writes, so a claims script must not record HTTP responses or anything else.
	got, known, err := claims(`var r = httpClient.send("https://api.example.com", {method: "POST"}).get().json(); ({values: {mail: identity.getAttributeValues("mail")[0], n: r.n, level: session.getProperty("level")}})`)
	if want := `{"level":"2","mail":"ann@example.com","n":1}`; err != nil || !known || got != want || len(s.requests) != 1 {
		t.Errorf("%s, %t, %v, want %s", got, known, err, want)
	}
	for text, want := range map[string]string{
		`identity.setAttribute("mail", ["x"]); identity.store()`:                         "cannot change users",
		`openidm.action("external/email", "sendTemplate", {templateName: "a", to: "b"})`: "or send emails",
		`nothing.at.all`: "line 1: ReferenceError",
	} {
		_, _, err := claims(text)
		if fault, own := errors.AsType[*script.Error](err); !own || !strings.Contains(fault.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
	if _, known, err := c.Claims(t.Context(), "/", "36863ffb-40ec-48b9-94b1-9a99f71cc3b5", script.ClaimsInput{}, signedIn); known || err != nil {
		t.Errorf("PingAM's default script, which is not stored: got known=%t, %v; want false and no error", known, err)
	}
	if _, _, err := c.Claims(t.Context(), "/", "2", script.ClaimsInput{}, signedIn); err == nil {
		t.Error("a missing script was ignored, want an error")
	}
}
