package actors

import (
	"bytes"
	"encoding/json"
	"fmt"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
)

// The JSON from which a digest is computed must match the output of encoding/json, which members of other releases
// use.
func TestDigestOfJSON(t *testing.T) {
	check := func(t interface{ Fatalf(string, ...any) }, answers []callback.Answer) {
		var want bytes.Buffer
		fault := json.NewEncoder(&want).Encode(answers)
		if got, ok := appendAnswersJSON(nil, answers); fault != nil || ok && string(got) != want.String() {
			t.Fatalf("wrote %q; want %q, %v", got, want.String(), fault)
		}
	}
	if _, ok := appendAnswersJSON(nil, []callback.Answer{{Type: callback.Name, Values: []any{"demo"}}, {Type: callback.Password, Values: []any{"a b"}}}); !ok {
		t.Error("a plain username and password fell back to encoding/json, want the fast encoder")
	}
	for c := range 256 {
		for _, text := range []string{string([]byte{byte(c)}), string(rune(c)), "demo" + string(rune(0x2000+c))} {
			check(t, []callback.Answer{{Type: callback.Name, Values: []any{text}}, {Type: callback.Type(text), Values: []any{}}})
		}
	}
	text := rapid.String()
	value := rapid.OneOf(rapid.Map(text, func(s string) any { return s }), rapid.SampledFrom([]any{nil, true, 1.5, []any{"a"}, map[string]any{"b": "<"}}))
	answer := rapid.Custom(func(t *rapid.T) callback.Answer {
		a := callback.Answer{Type: callback.Type(text.Draw(t, "type"))}
		if rapid.Bool().Draw(t, "values") {
			a.Values = rapid.SliceOfN(value, 0, 3).Draw(t, "of")
		}
		return a
	})
	rapid.Check(t, func(t *rapid.T) {
		var answers []callback.Answer
		if rapid.Bool().Draw(t, "answers") {
			answers = rapid.SliceOfN(answer, 0, 3).Draw(t, "of")
		}
		check(t, answers)
	})
}

// Equal answers have the same digest under one key, even when they are hashed concurrently. Different answers or
// keys produce different digests.
func TestDigest(t *testing.T) {
	answers := func(password string) []callback.Answer {
		return []callback.Answer{
			{Type: callback.Name, Values: []any{"demo"}},
			{Type: callback.Password, Values: []any{password}},
		}
	}
	d, other := newDigester(bytes.Repeat([]byte{1}, 32)), newDigester(bytes.Repeat([]byte{2}, 32))
	const many = 50
	var all [many]record.Digest
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for i := range many {
				got, err := d.HashAnswers(answers(fmt.Sprint(i)))
				if again, _ := d.HashAnswers(answers(fmt.Sprint(i))); err != nil || again != got {
					t.Errorf("the same answers have the digests %x and %x, %v; want equal digests", got, again, err)
				}
			}
		})
	}
	wg.Wait()
	seen := map[record.Digest]bool{}
	for i := range many {
		all[i], _ = d.HashAnswers(answers(fmt.Sprint(i)))
		seen[all[i]] = true
	}
	foreign, _ := other.HashAnswers(answers("0"))
	if len(seen) != many || foreign == all[0] {
		t.Errorf("got %d distinct digests for %d answers, and %x and %x under two keys; want all to differ", len(seen), many, foreign, all[0])
	}
	if _, err := d.HashAnswers([]callback.Answer{{Values: []any{func() {}}}}); err == nil {
		t.Error("answers that cannot be encoded as JSON were hashed without an error")
	}
	if got, _ := d.HashAnswers(answers("0")); got != all[0] {
		t.Error("a failed call changed the next digest")
	}
}
