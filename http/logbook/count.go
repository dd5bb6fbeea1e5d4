package logbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// By is what logins are counted by.
type By string

// What they can be counted by. ByClient is the address that they came from, ByMember who did
// their last step, ByMinute when they ended.
const (
	ByJourney By = "journey"
	ByReason  By = "reason"
	ByUser    By = "user"
	ByClient  By = "client"
	ByMember  By = "member"
	ByRealm   By = "realm"
	ByMinute  By = "minute"
)

// Kinds are the values of By.
func Kinds() []string {
	return []string{string(ByJourney), string(ByReason), string(ByUser), string(ByClient), string(ByMember), string(ByRealm), string(ByMinute)}
}

// ParseBy reads what a request wants to have counted.
func ParseBy(text string) (By, error) {
	if !slices.Contains(Kinds(), text) {
		return "", fmt.Errorf("logins can be counted by %s, not by %q", strings.Join(Kinds(), ", "), text)
	}
	return By(text), nil
}

// MaxKinds bounds what a member tells apart when it counts.
const MaxKinds = 100_000

// Count is how many logins of one kind have succeeded and failed. An abandoned login is neither,
// but each wrong password or code in it counts as failed.
type Count struct {
	// Realm is that of a journey or a user, empty for all else.
	Realm     string `json:"realm,omitempty"`
	Name      string `json:"name"`
	Succeeded int    `json:"succeeded"`
	Failed    int    `json:"failed"`
}

// kind is what a Count is about.
type kind struct{ realm, name string }

// Counts are how many logins there were of each kind. The zero value has none.
type Counts struct {
	// Most bounds the kinds that are told apart: the rest are counted as Other.
	Most int
	By   By

	of map[kind]Minute
}

// Add counts further logins of a kind.
func (c *Counts) Add(n Count) {
	if c.of == nil {
		c.of = map[kind]Minute{}
	}
	at := kind{n.Realm, n.Name}
	sum, known := c.of[at]
	if !known && len(c.of) >= c.Most {
		at = kind{"", Other}
		sum = c.of[at]
	}
	sum.add(Minute{n.Succeeded, n.Failed})
	c.of[at] = sum
}

// List has those of which most failed first, and minutes from the latest on, at most n.
func (c *Counts) List(n int) []Count {
	all := make([]Count, 0, len(c.of))
	for k, m := range c.of {
		all = append(all, Count{k.realm, k.name, m.Succeeded, m.Failed})
	}
	slices.SortFunc(all, func(a, b Count) int {
		if c.By == ByMinute {
			return cmp.Compare(b.Name, a.Name)
		}
		return cmp.Or(cmp.Compare(b.Failed, a.Failed), cmp.Compare(b.Succeeded, a.Succeeded), cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Name, b.Name))
	})
	return all[:min(n, len(all))]
}

// Kind is the login as one of those that are counted, and false for one that has neither succeeded
// nor failed. Who did its last step is known to its member alone.
func (l *Login) Kind(by By) (Count, bool) {
	var c Count
	switch l.Outcome {
	case Succeeded:
		c.Succeeded = 1
	case Failed:
		c.Failed = 1
	default:
		return c, false
	}
	switch by {
	case ByJourney:
		c.Realm, c.Name = l.Realm, l.Tree
	case ByUser:
		c.Realm, c.Name = l.Realm, l.User
	case ByReason:
		c.Name = l.Reason
	case ByClient:
		c.Name = l.Client
	case ByRealm:
		c.Name = l.Realm
	case ByMinute:
		c.Name = l.Latest.UTC().Truncate(time.Minute).Format(time.RFC3339)
	case ByMember:
	}
	return c, true
}
