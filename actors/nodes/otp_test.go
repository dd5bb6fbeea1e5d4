package nodes_test

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
)

// descending returns a reader that yields each byte value once, in descending order. The six values that must be
// discarded to avoid modulo bias come first.
func descending() *strings.Reader {
	all := make([]byte, 256)
	for i := range all {
		all[i] = byte(255 - i)
	}
	return strings.NewReader(string(all))
}

func TestOneTimePasswordDigitsAreEquallyLikely(t *testing.T) {
	random := descending()
	counts := map[rune]int{}
	for range 5 {
		state, err := generate(t, `{"length":50}`, random)
		if err != nil {
			t.Fatal(err)
		}
		code := state.GetString(node.KeyOTP)
		if len(code) != 50 {
			t.Fatalf("the code has %d digits", len(code))
		}
		for _, digit := range code {
			counts[digit]++
		}
	}
	if random.Len() != 0 {
		t.Errorf("%d random bytes remain: the generator did not discard the biased values", random.Len())
	}
	for digit := '0'; digit <= '9'; digit++ {
		if counts[digit] != 25 {
			t.Errorf("of 256 different bytes, %d became %c, want 25", counts[digit], digit)
		}
	}
}

func TestOneTimePasswordNeedsRandomness(t *testing.T) {
	broken := errors.New("no entropy")
	for name, random := range map[string]io.Reader{
		"broken": iotest.ErrReader(broken), "short": strings.NewReader("12345"),
	} {
		if state, err := generate(t, `{}`, random); err == nil || state.Has(node.KeyOTP) {
			t.Errorf("%s: %v, and the state is %+v", name, err, state.Transient)
		}
	}
}

func generate(t *testing.T, attributes string, random io.Reader) (node.State, error) {
	t.Helper()
	typ, _ := nodes.Builtin().Type("OneTimePasswordGeneratorNode")
	made, err := typ.Build(config(t, typ.Name, attributes))
	if err != nil {
		t.Fatal(err)
	}
	var state node.State
	_, err = made.Node.Process(&node.Context{Rand: random, State: &state, Ending: &node.Ending{}, Request: &node.Request{}})
	return state, err
}

// outbox is a node.EffectRunner that records sent messages.
type outbox struct{ sent []node.SendMessage }

func (o *outbox) Do(effect any) any {
	o.sent = append(o.sent, effect.(node.SendMessage))
	return node.MailSent{OK: true}
}

// The code replaces the {{OTP}} placeholder, or is appended if the text has none. Every language of the login
// pages has its own default text.
func TestOneTimePasswordMail(t *testing.T) {
	languages, err := filepath.Glob("../../internal/language/texts/*.json")
	if err != nil || len(languages) < 5 {
		t.Fatalf("found the language files %q, %v; want at least 5", languages, err)
	}
	send := func(attributes, locale string) string {
		typ, _ := nodes.Builtin().Type("OneTimePasswordSmtpSenderNode")
		made, err := typ.Build(config(t, typ.Name, attributes))
		if err != nil {
			t.Fatal(err)
		}
		world := &outbox{}
		state := node.State{Transient: node.Values{node.KeyOTP: "123456"}, Shared: node.Values{node.KeyEmail: "ann@example.com"}}
		if _, err := made.Node.Process(&node.Context{State: &state, Ending: &node.Ending{}, Request: &node.Request{Locales: []string{locale}}, Effects: world}); err != nil {
			t.Fatal(err)
		}
		return world.sent[0].Subject + ": " + string(world.sent[0].Body)
	}
	seen := map[string]string{}
	for _, file := range languages {
		tag := strings.TrimSuffix(filepath.Base(file), ".json")
		text := send(`{}`, tag)
		if other, twice := seen[text]; twice || strings.Count(text, "123456") != 1 {
			t.Errorf("%s: the text must contain the code once and be unique (duplicate of: %s): %s", tag, other, text)
		}
		seen[text] = tag
	}
	for content, want := range map[string]string{"Code:": "S: Code:123456", "{{OTP}} or <b>{{OTP}}</b>": "S: 123456 or <b>123456</b>"} {
		if got := send(fmt.Sprintf(`{"emailSubject":{"en":"S"},"emailContent":{"en":%q}}`, content), "de"); got != want {
			t.Errorf("%s: %q, want %q", content, got, want)
		}
	}
}
