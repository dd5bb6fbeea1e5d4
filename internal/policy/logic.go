package policy

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/internal/realm"
)

// truth is a value of Kleene's three-valued logic, in which AND is the minimum and OR the maximum.
type truth int

const (
	no truth = iota
	unknown
	yes
)

func truthOf(holds bool) truth {
	if holds {
		return yes
	}
	return no
}

// result is the value of a subject or a condition for one request.
type result struct {
	truth truth
	// advices tell which login would make a condition true.
	advices []Advice
	// approvals names the journeys of the transactions that make a condition true.
	approvals []string
	// changes is the earliest time at which the result may change by itself, or zero.
	changes time.Time
}

// test is a compiled subject or condition.
type test func(*Request) result

func constant(t truth) test { return func(*Request) result { return result{truth: t} } }

// earliest returns the earlier of two times, of which zero means never.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// allOf has the advices of the first test that is not true.
func allOf(tests []test) test {
	return func(req *Request) result {
		all := result{truth: yes}
		for _, t := range tests {
			r := t(req)
			if all.truth == yes {
				all.advices = r.advices
			}
			all.truth = min(all.truth, r.truth)
			all.approvals = append(all.approvals, r.approvals...)
			all.changes = earliest(all.changes, r.changes)
			if all.truth == no {
				break
			}
		}
		return all
	}
}

// anyOf has the advices of all tests, unless one is true.
func anyOf(tests []test) test {
	return func(req *Request) (all result) {
		for _, t := range tests {
			r := t(req)
			if r.truth == yes {
				return r
			}
			all.truth = max(all.truth, r.truth)
			all.advices = slices.Concat(all.advices, r.advices)
			all.changes = earliest(all.changes, r.changes)
		}
		return all
	}
}

// not is never true for a session of another realm, which is in none of this realm's groups and would pass them all.
func not(t test) test {
	return func(req *Request) result {
		r := t(req)
		if req.Session != nil && !req.hasOwnSession() {
			r.truth = max(r.truth, unknown)
		}
		return result{truth: yes - r.truth, changes: r.changes}
	}
}

// maxDepth limits the nesting of AND, OR and NOT.
const maxDepth = 32

// compiler turns the JSON of one policy's subject and condition into tests.
type compiler struct {
	*traits

	realm        realm.Name
	loadLocation LoadLocation
	depth        int
}

// typeOf returns the type of a subject or condition, and counts it as a level of nesting.
func (c *compiler) typeOf(raw json.RawMessage) (string, error) {
	var typed struct{ Type string }
	if json.Unmarshal(raw, &typed) != nil || typed.Type == "" {
		return "", errors.New("each part must be an object with a type")
	}
	if c.depth++; c.depth > maxDepth {
		return "", fmt.Errorf("it has more than %d levels", maxDepth)
	}
	return typed.Type, nil
}

// typed is embedded in the fields of each subject and condition.
type typed struct{ Type string }

// decodeFields refuses unknown fields, because ignoring one could widen access.
func decodeFields[F any](raw json.RawMessage, compile func(F) (test, error)) (test, error) {
	var fields F
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&fields); err != nil {
		if wrongType, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			return nil, fmt.Errorf("%s cannot be a %s", wrongType.Field, wrongType.Value)
		}
		return nil, err
	}
	return compile(fields)
}

func compileEach(list []json.RawMessage, compile func(json.RawMessage) (test, error)) ([]test, error) {
	tests := make([]test, len(list))
	for i, raw := range list {
		var err error
		if tests[i], err = compile(raw); err != nil {
			return nil, err
		}
	}
	return tests, nil
}
