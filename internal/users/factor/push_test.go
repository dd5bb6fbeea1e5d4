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

// asked returns a pending push message and the phone that it is for.
func asked(tb testing.TB, challenge string) (factor.PushMessage, phonetest.Phone) {
	tb.Helper()
	phone := phonetest.Phone{Mechanism: "m", Secret: []byte(strings.Repeat("p", 32))}
	m := factor.PushMessage{Challenge: []byte(challenge), Number: "42", Until: time.Unix(100, 0)}
	m.Device.Secret = factor.Secret(base64.StdEncoding.EncodeToString(phone.Secret))
	m.Device = m.Device.WithExtraField(factor.FieldMechanismID, "m")
	var err error
	if m.SignedToken, err = m.Device.SignPushToken(map[string]string{"u": "m", "c": base64.StdEncoding.EncodeToString(m.Challenge)}); err != nil {
		tb.Fatal(err)
	}
	return m, phone
}

func TestPushResponses(t *testing.T) {
	m, phone := asked(t, "one")
	other, _ := asked(t, "two")
	says := func(to factor.PushMessage, name string, value any) string {
		post, err := phone.Respond("", to.SignedToken, map[string]any{name: value})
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
		want     error // the error for the last token
		approved bool
	}{
		"yes, and again":           {tokens: []string{yes, yes}, approved: true},
		"no, then yes":             {tokens: []string{no, yes}, want: factor.ErrNoPendingPush},
		"yes, then no":             {tokens: []string{yes, no}, want: factor.ErrNoPendingPush, approved: true},
		"another number":           {tokens: []string{wrong}, want: factor.ErrWrongNumber},
		"then the right one":       {tokens: []string{wrong, yes}, want: factor.ErrNoPendingPush},
		"no number":                {tokens: []string{says(m, "other", "")}, want: factor.ErrWrongNumber},
		"too late":                 {tokens: []string{yes}, at: 101, want: factor.ErrNoPendingPush},
		"to another message":       {tokens: []string{says(other, "challengeResponse", "42")}, want: factor.ErrNoPendingPush},
		"the message itself":       {tokens: []string{m.SignedToken}, want: factor.ErrNoPendingPush},
		"unsigned":                 {tokens: []string{unsigned}, want: factor.ErrNoPendingPush},
		"strangers use nothing up": {tokens: []string{unsigned, "x", yes}, approved: true},
	} {
		now, err := m, error(nil)
		for _, token := range tt.tokens {
			now, err = now.ApplyResponse(token, time.Unix(tt.at, 0))
		}
		if !errors.Is(err, tt.want) || now.Approved != tt.approved {
			t.Errorf("%s: approved %t, %v", name, now.Approved, err)
		}
	}
}

func TestVerifyPushRefresh(t *testing.T) {
	m, phone := asked(t, "one")
	says := map[string]any{"deviceId": "new"}
	if _, moved, err := factor.VerifyPushRefresh([]factor.Device{m.Device}, "m", phone.Sign(says)); err != nil || moved.ExtraField(factor.FieldPushAddress) != "new" {
		t.Errorf("got the device %+v, %v; want the new push address", moved, err)
	}
	phone.Secret = []byte(strings.Repeat("q", 32))
	if _, _, err := factor.VerifyPushRefresh([]factor.Device{m.Device}, "m", phone.Sign(says)); !errors.Is(err, factor.ErrNoPendingPush) {
		t.Errorf("signed by another phone: got %v, want ErrNoPendingPush", err)
	}
}

func FuzzPushAnswer(f *testing.F) {
	m, phone := asked(f, "one")
	f.Add(phone.Sign(map[string]any{"response": "a", "challengeResponse": 42}))
	f.Fuzz(func(t *testing.T, token string) {
		if now, _ := m.ApplyResponse(token, time.Unix(0, 0)); now.ResponseHash != "" {
			t.Errorf("the token %q was accepted as a response", token)
		}
	})
}
