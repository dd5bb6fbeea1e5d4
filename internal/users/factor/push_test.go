package factor_test

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/factor/phonetest"
)

// asked is a message that waits for a phone.
func asked(tb testing.TB, challenge string) (factor.Message, phonetest.Phone) {
	tb.Helper()
	phone := phonetest.Phone{Mechanism: "m", Secret: []byte(strings.Repeat("p", 32))}
	m := factor.Message{Challenge: []byte(challenge), Number: "42", Until: time.Unix(100, 0)}
	m.Device.Secret = factor.Secret(base64.StdEncoding.EncodeToString(phone.Secret))
	m.Device = m.Device.With(factor.MechanismID, "m")
	var err error
	if m.Signed, err = m.Device.Sign(map[string]string{"u": "m", "c": base64.StdEncoding.EncodeToString(m.Challenge)}); err != nil {
		tb.Fatal(err)
	}
	return m, phone
}

func TestPushAnswers(t *testing.T) {
	m, phone := asked(t, "one")
	other, _ := asked(t, "two")
	says := func(to factor.Message, name string, value any) string {
		post, err := phone.Answer("", to.Signed, map[string]any{name: value})
		if err != nil {
			t.Fatal(err)
		}
		return post.Token
	}
	yes, no, wrong := says(m, "challengeResponse", "42"), says(m, "deny", true), says(m, "challengeResponse", "17")
	unsigned := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(yes, ".")[1] + "."
	for name, tt := range map[string]struct {
		tokens   []string
		at       int64
		want     error // of the last
		approved bool
	}{
		"yes, and again":           {tokens: []string{yes, yes}, approved: true},
		"no, then yes":             {tokens: []string{no, yes}, want: factor.ErrNotAsked},
		"yes, then no":             {tokens: []string{yes, no}, want: factor.ErrNotAsked, approved: true},
		"another number":           {tokens: []string{wrong}, want: factor.ErrNumber},
		"then the right one":       {tokens: []string{wrong, yes}, want: factor.ErrNotAsked},
		"no number":                {tokens: []string{says(m, "other", "")}, want: factor.ErrNumber},
		"too late":                 {tokens: []string{yes}, at: 101, want: factor.ErrNotAsked},
		"to another message":       {tokens: []string{says(other, "challengeResponse", "42")}, want: factor.ErrNotAsked},
		"the message itself":       {tokens: []string{m.Signed}, want: factor.ErrNotAsked},
		"unsigned":                 {tokens: []string{unsigned}, want: factor.ErrNotAsked},
		"strangers use nothing up": {tokens: []string{unsigned, "x", yes}, approved: true},
	} {
		now, err := m, error(nil)
		for _, token := range tt.tokens {
			now, err = now.Answered(token, time.Unix(tt.at, 0))
		}
		if !errors.Is(err, tt.want) || now.Approved != tt.approved {
			t.Errorf("%s: approved %t, %v", name, now.Approved, err)
		}
	}
}

func TestMoved(t *testing.T) {
	m, phone := asked(t, "one")
	says := map[string]any{"deviceId": "new"}
	if _, moved, err := factor.Moved([]factor.Device{m.Device}, "m", phone.Sign(says)); err != nil || moved.Member(factor.Address) != "new" {
		t.Errorf("%+v, %v", moved, err)
	}
	phone.Secret = []byte(strings.Repeat("q", 32))
	if _, _, err := factor.Moved([]factor.Device{m.Device}, "m", phone.Sign(says)); !errors.Is(err, factor.ErrNotAsked) {
		t.Errorf("by another phone: %v", err)
	}
}

func FuzzPushAnswer(f *testing.F) {
	m, phone := asked(f, "one")
	f.Add(phone.Sign(map[string]any{"response": "a", "challengeResponse": 42}))
	f.Fuzz(func(t *testing.T, token string) {
		if now, _ := m.Answered(token, time.Unix(0, 0)); now.Answer != "" {
			t.Errorf("%q counts", token)
		}
	})
}
